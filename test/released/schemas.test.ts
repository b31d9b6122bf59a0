import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type * as z from 'zod';
import { fixture } from './fixture.ts';
import { formats } from './formats.ts';
import { expectOpens } from './opens.ts';
import { inReleasedLayout } from './released-layout.ts';
import { inRelease, storedSchemas } from './stored-schemas.ts';
import { valuesOf } from './values-of.ts';

const first = fixture('schemas');
const inOldLayout = { '0.4': 'c362e332', '0.5': 'dfcbcba2', '0.6': 'd9c5e007', '0.7': 'b5be1d11' };

const schemaNow = async (name: string): Promise<z.ZodType> =>
  (await import(/* @vite-ignore */ join(import.meta.dirname, '../..', formats[name].file)))[name];

describe.each([
  {
    release: '0.1 (913c3fa)',
    schemaOf: (name) => first[inRelease(name)[0]],
    recordOf: (record) => record,
    tags: [],
  },
  ...Object.entries(inOldLayout).map(([release, commit]) => ({
    release: `${release} (${commit})`,
    schemaOf: (name) => fixture(`schemas-${release}`)[name],
    recordOf: inReleasedLayout,
    tags: ['exhaustive'],
  })),
])('release $release', ({ schemaOf, recordOf, tags }) => {
  test.each(Object.keys(storedSchemas))(
    '%s reads everything that the release may have stored with it',
    { tags },
    async (name) => {
      const now = await schemaNow(name);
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

describe('release 0.8 (d78090a1)', () => {
  const schemas = fixture('schemas-0.8');

  test.each(Object.keys(schemas))('%s opens whole', { tags: 'exhaustive' }, async (name) => {
    const now = await schemaNow(name);
    const opensWhole = (generated) => {
      const stored = JSON.parse(JSON.stringify(generated));
      expect(name === 'tenantRecordSchema' ? expectOpens(stored) : now.parse(stored)).toMatchObject(stored);
    };
    await fc.assert(fc.property(valuesOf(schemas[name]), opensWhole), { numRuns: 100, seed: 1 });
  });
});

test('every record of release 0.3 (c1d4074b) opens', { tags: 'exhaustive' }, async () => {
  const opens = (stored) => void expectOpens(inReleasedLayout(stored));
  await fc.assert(fc.property(valuesOf(fixture('record-c1d4074b')), opens), { numRuns: 300, seed: 1 });
});
