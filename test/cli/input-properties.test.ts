import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { yamlValues } from '../../cli/apply/yaml-values.ts';
import { blocksIn, toPem } from '../../cli/credentials/pem.ts';
import { label } from '../../cli/options/labels.ts';
import { CliError } from '../../cli/system/errors.ts';
import { InputTooLarge, readInput } from '../../cli/system/read-input.ts';
import { decodeText } from '../../cli/system/text-file.ts';
import { readFields } from '../../contracts/api/values/fields.ts';

/** Texts that come close to what a parser accepts. */
const madeOf = (parts: readonly string[]) =>
  fc.array(fc.constantFrom(...parts), { maxLength: 30, size: 'max' }).map((chosen) => chosen.join(''));
const encodings = fc.constantFrom(
  (text: string) => Buffer.from(text),
  (text: string) => Buffer.from(`\ufeff${text}`),
  (text: string) => Buffer.from(`\ufeff${text}`, 'utf16le'),
  (text: string) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16(),
);

describe('PEM', () => {
  const block = fc.record({
    label: fc.constantFrom('CERTIFICATE', 'CERTIFICATE REQUEST', 'EC PRIVATE KEY'),
    der: fc.uint8Array({ minLength: 1, maxLength: 200, size: 'max' }),
  });
  const layouts = fc.constantFrom(
    (pem: string) => pem,
    (pem: string) => pem.replaceAll('\n', '\r\n'),
    (pem: string) => pem.replaceAll('\n', '\n    '),
    (pem: string) => pem.replaceAll('\n', ''),
    (pem: string) => pem.replaceAll('\n', '\n> '),
    (pem: string) => pem.replaceAll('-----', '\u2014\u2013'),
    (pem: string) => JSON.stringify(pem),
  );

  test('blocks are found in every layout and encoding, between any other text', () => {
    const around = madeOf(['-----', ' ', '\n', 'subject=CN', 'é', '#']);
    fc.assert(
      fc.property(
        fc.array(block, { minLength: 1, maxLength: 4 }),
        layouts,
        around,
        encodings,
        (blocks, layout, other, encode) => {
          const text = other + blocks.map((each) => layout(toPem(each))).join(other);
          expect(blocksIn(encode(text)).map(toPem)).toEqual(blocks.map(toPem));
        },
      ),
    );
  });

  test('any bytes give only blocks that the file has ended', () => {
    const nearly = madeOf(['-----', '-', 'BEGIN ', 'END ', 'CERTIFICATE', 'NEW ', ' ', '\n', 'MIIB', '=']);
    const der = fc.uint8Array().map((bytes) => Buffer.from([0x30, 0x82, ...bytes]));
    fc.assert(
      fc.property(der, (bytes) => void expect(blocksIn(bytes)).toHaveLength(1)),
      { numRuns: 30 },
    );
    fc.assert(
      fc.property(nearly, (text) => {
        expect(blocksIn(Buffer.from(text)).length).toBeLessThan(text.split('END ').length);
      }),
    );
  });
});

describe('a YAML file', () => {
  const keys = fc.stringMatching(/^[a-z]{1,3}$/);
  const values = fc.jsonValue({ maxDepth: 3, stringUnit: fc.constantFrom(...'ab1 :#-*&\n"é') });

  test('has the values that the library reads, with shared anchors too', () => {
    fc.assert(
      fc.property(fc.dictionary(keys, values), fc.array(keys), (shared, names) => {
        const text = stringify({ shared, uses: Object.fromEntries(names.map((name) => [name, shared])) });
        expect(yamlValues('f', text)).toEqual([parse(text)]);
      }),
    );
  });

  test('merges maps as the library does', () => {
    const map = fc.dictionary(fc.constantFrom('a', 'b', 'c'), fc.nat(9)).map((each) => JSON.stringify(each));
    fc.assert(
      fc.property(map, map, map, (first, second, own) => {
        const fields = [own.slice(1, -1), '<<: [*x, *y]'].filter((part) => part !== '');
        const text = `x: &x ${first}\ny: &y ${second}\nz: {${fields.join(', ')}}`;
        expect(yamlValues('f', text)).toEqual([parse(text, { merge: true })]);
      }),
    );
  });

  test('is read as finite values, or refused briefly and with its line', () => {
    const nearly = madeOf([
      'a',
      'b: ',
      '<<: ',
      '&a ',
      '*a ',
      '- ',
      '? ',
      '[',
      ']',
      '{',
      '}',
      ', ',
      '\n',
      '\n  ',
      '---\n',
      '"',
      '!!set ',
    ]);
    fc.assert(
      fc.property(nearly, (text) => {
        try {
          JSON.stringify(yamlValues('f', text));
        } catch (error) {
          expect(error).toBeInstanceOf(CliError);
          expect((error as Error).message).toMatch(/^(?=.*line \d).{1,300}$/s);
        }
      }),
      { numRuns: 500 },
    );
  });

  test('whose aliases multiply is refused', () => {
    const levels = Array.from({ length: 12 }, (_, n) => `l${n + 1}: &l${n + 1} [${`*l${n}, `.repeat(9)}]`);
    const text = [`l0: &l0 ${'x'.repeat(1_000)}`, ...levels].join('\n');
    expect(() => yamlValues('f', text)).toThrow('the aliases stand for more than the limit of 10 MB');
  });
});

test('a text file is the same in every encoding', () => {
  const texts = fc.string({ unit: 'grapheme' }).filter((text) => !/[\ufffd\ufeff]/.test(text));
  fc.assert(fc.property(texts, encodings, (text, encode) => decodeText(encode(text)) === text));
});

test('a file without an end is refused', async () => {
  await expect(readInput('/dev/zero', 'pem')).rejects.toThrow(InputTooLarge);
});

test('labels mean the same as a map, as text and as an option, at every length', () => {
  const labels = fc.dictionary(
    fc.stringMatching(/^[a-z]{1,9}$/),
    fc.stringMatching(/^[a-z=/]{0,256}$/, { size: 'max' }),
    { minKeys: 1, noNullPrototype: true },
  );
  fc.assert(
    fc.property(labels, fc.constantFrom(',', ', ', ' ,\t'), (map, comma) => {
      const text = Object.entries(map)
        .map((pair) => pair.join('='))
        .join(comma);
      expect([readFields({ labels: text }).value, label(text)]).toEqual([{ labels: map }, map]);
    }),
  );
});

test('a spec means the same in any letter case, and with its numbers in quotes', () => {
  const spec = {
    members: 3,
    size: 'small',
    volume: 'ebs',
    grpc: 'native',
    recovery: 'auto',
    maxTxnOps: 256,
    deletionProtection: true,
  };
  const typed = Object.entries(spec).map(([name, value]) => [name, fc.mixedCase(fc.constant(String(value)))]);
  fc.assert(
    fc.property(
      fc.record(Object.fromEntries(typed), { noNullPrototype: true }),
      (each) => void expect(readFields(each).value).toEqual(spec),
    ),
  );
});
