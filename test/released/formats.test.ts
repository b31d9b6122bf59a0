import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import type * as z from 'zod';
import { formatOf, hashOf } from './format-hash.ts';
import { formats } from './formats.ts';
import { inRelease, storedSchemas } from './stored-schemas.ts';

const released: Record<string, unknown> = JSON.parse(
  gunzipSync(readFileSync(join(import.meta.dirname, 'schemas.json.gz'))).toString(),
);

const whatToDo = (name: string, file: string, hash: string): string =>
  `${name} (${file}) is stored, and its format has changed.
1. Records of before have to stay readable. Make a new field optional or give it a default. Where that is not possible, add a
   migration to lambdas/adapters/earlier-formats, with a test.
2. Then add the new version to the end of its list in test/released/formats.ts:
   { hash: '${hash}', since: 'what is new, and how a record of before is read' },
`;

test.each(Object.entries(formats))(
  'the stored format of %s does not change without a new version',
  async (name, { file, versions }) => {
    const schema: z.ZodType = (await import(/* @vite-ignore */ join(import.meta.dirname, '../..', file)))[
      name
    ];
    const hash = hashOf(formatOf(schema));
    expect(hash, whatToDo(name, file, hash)).toBe(versions.at(-1)!.hash);
  },
);

test.each(Object.keys(storedSchemas))('the first version of %s is the released one', (name) => {
  expect(formats[name]?.versions[0]?.hash).toBe(hashOf(released[inRelease(name)[0]]));
});
