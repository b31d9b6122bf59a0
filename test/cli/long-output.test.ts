import fc from 'fast-check';
import { expect, test } from 'vitest';
import { pathsIn } from '../../cli/data/kubernetes/yaml.ts';
import { table } from '../../cli/output/format.ts';
import { indented, pathsInJson } from '../../cli/output/indented-json.ts';
import { jsonParts } from '../../cli/output/json-output.ts';

test('a table can have more rows than a function can have arguments', () => {
  expect(table(['KEY', 'SIZE'], Array(300_000).fill(['a', '1']))).toHaveLength(300_001);
});

test('JSON that is printed in parts is the same text as in one piece', () => {
  const values = fc.oneof(fc.jsonValue(), fc.constant({ a: undefined, b: [undefined], c: new Date(0) }));
  fc.assert(
    fc.property(values, (value) => {
      expect([...jsonParts(value)].join('\n')).toBe(JSON.stringify(value, undefined, 2));
    }),
  );
});

test('each line of a JSON value has the path that a YAML parser finds for it', () => {
  const text = indented('{"a":[1,{"b c":{},"d":[[2],[]]},"x: y"],"e\\"":{"f":null},"g":[3]}');
  const lines = Array.from(text.matchAll(/\n/g), (_, n) => n + 1);
  expect(lines.map(pathsInJson(text))).toEqual(lines.map(pathsIn(text)));
});
