import fc from 'fast-check';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { toYaml } from '../../cli/output/yaml-output.ts';
import { awkwardText } from './support/awkward-text.ts';

test('any text is read back as it was, also at the end of the document', () => {
  fc.assert(
    fc.property(awkwardText, (text) => parse(`${toYaml({ text })}\n`).text === text),
    { seed: 76, numRuns: 500 },
  );
});

/** The suite kubernetes-manifests asks kubectl itself. */
test.each(['\tQ1\nnorth\t1\n', ' \n', '0B1010', '0X1F', '1_e3', '<<'])(
  '%j is quoted for the parser of kubectl',
  (text) => {
    expect(toYaml({ text })).toBe(`text: ${JSON.stringify(text)}`);
  },
);
