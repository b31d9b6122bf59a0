// @module-tag exhaustive

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import * as z from 'zod';
import { parseKnown } from '../../contracts/lib/unknown-fields.ts';
import { withAddedFields } from '../../lambdas/adapters/earlier-formats/added-fields.ts';
import { withCurrentLayout } from '../../lambdas/adapters/earlier-formats/layout.ts';
import { runHistory } from '../simulation/history.ts';
import { readRegression } from '../simulation/regressions.ts';
import { fixture } from './fixture.ts';
import { expectOpens } from './opens.ts';
import { inReleasedLayout } from './released-layout.ts';
import { valuesOf } from './values-of.ts';

/** In every release, one field selects the schema of each of these parts. JSON Schema has no such discriminator. */
function recordSchemaOf(json) {
  const { members, incarnation, status, work, handover } = json.properties;
  const part = (schema) => z.fromJSONSchema({ ...schema, $defs: json.$defs });
  const by = (field, { oneOf }) => z.discriminatedUnion(field, oneOf.map(part));
  return z.fromJSONSchema(json).extend({
    members: z.record(part(members.propertyNames), by('state', members.additionalProperties)),
    incarnation: by('state', incarnation),
    status: by('phase', status),
    work: part(work)
      .extend({ progress: by('state', work.properties.progress).optional() })
      .optional(),
    ...(handover && {
      handover: part(handover)
        .extend({ stage: by('name', handover.properties.stage) })
        .optional(),
    }),
  });
}

/** The two messages are for different functions, and a repair that waits has no other turn. */
function asWritten(generated) {
  const item = JSON.parse(JSON.stringify(generated));
  if (item.recheck?.duty === 'backup') item.recheck.duty = 'sweep';
  if (item.recheckBeside) item.recheckBeside.duty = 'backup';
  if (item.remediation?.waitsUntil) delete item.remediation.resumedAt;
  return item;
}

test('every record of release 0.2 (9d75fae9) opens whole', async () => {
  await fc.assert(
    fc.property(valuesOf(fixture('record-9d75fae9')).map(asWritten), (item) => {
      expect(inReleasedLayout(expectOpens(item))).toMatchObject(withoutDropped(item));
    }),
    { numRuns: 200 },
  );
});

const withoutDropped = (item) =>
  JSON.parse(JSON.stringify(item, (name, value) => (name === 'slowSince' ? undefined : value)));

test('the records of an outage and of a dispute are the same in both layouts, and release 0.8 reads them', async () => {
  const records = [];
  for (const name of ['damaged-leader-and-lost-follower.json', 'restored-majority-is-cut-off.json'])
    records.push(...(await runHistory(readRegression(name).script)).records());
  expect(records.some(({ consistency }) => consistency?.dispute?.rejected)).toBe(true);
  expect(records.some(({ health }) => health?.outage?.quietUntil)).toBe(true);
  const items = JSON.parse(JSON.stringify(records));
  expect(items.map((item) => withCurrentLayout(inReleasedLayout(item)))).toEqual(items);
  // The reader of 0.8 fills in the same required fields. It ignores unknown fields, and refuses unknown values.
  const schema = recordSchemaOf(fixture('schemas-0.8').tenantRecordSchema);
  expect(items.flatMap((item) => parseKnown(schema, withAddedFields(item)).error?.issues ?? [])).toEqual([]);
});
