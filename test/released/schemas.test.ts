import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type * as z from 'zod';
import { fixture } from './fixture.ts';
import { expectOpens } from './opens.ts';
import { inReleasedLayout } from './released-layout.ts';
import { inRelease, storedSchemas } from './stored-schemas.ts';
import { valuesOf } from './values-of.ts';

const first = fixture('schemas');
const later = {
  '0.4': fixture('interface-c362e332'),
  '0.5': fixture('interface-dfcbcba2'),
  '0.6': fixture('interface-d9c5e007'),
  '0.7': fixture('interface-0.7'),
};

describe.each([
  { release: '0.1', schemaOf: (name) => first[inRelease(name)[0]], recordOf: (record) => record, tags: [] },
  ...Object.entries(later).map(([release, { schemas }]) => ({
    release,
    schemaOf: (name) => schemas[name],
    recordOf: inReleasedLayout,
    tags: ['exhaustive'],
  })),
])('release $release', ({ schemaOf, recordOf, tags }) => {
  test.each(Object.entries(storedSchemas))(
    '%s reads everything that the release may have stored with it',
    { tags },
    async (name, file) => {
      const now: z.ZodType = (await import(/* @vite-ignore */ join(import.meta.dirname, '../..', file)))[
        name
      ];
      await fc.assert(
        fc.property(valuesOf(schemaOf(name)), (stored) => {
          if (name === 'tenantRecordSchema') expectOpens(recordOf(stored));
          else expect(now.safeParse(stored).error?.issues).toBeUndefined();
        }),
        { numRuns: 300, seed: 1 },
      );
    },
  );
});

test('every record of release 0.3 opens', { tags: 'exhaustive' }, async () => {
  const opens = (stored) => void expectOpens(inReleasedLayout(stored));
  await fc.assert(fc.property(valuesOf(fixture('record-c1d4074b')), opens), { numRuns: 300, seed: 1 });
});
