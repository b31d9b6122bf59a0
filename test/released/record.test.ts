// @module-tag exhaustive

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import * as z from 'zod';
import { parseKnown } from '../../contracts/lib/unknown-fields.ts';
import { readableRecordSchema } from '../../lambdas/adapters/released-handover.ts';
import { fromStoredLayout, toStoredLayout, toStoredRecord } from '../../lambdas/adapters/stored-record.ts';
import { kill } from '../lambdas/features/repair/world.ts';
import { ask, asleep, problems, restore, started } from '../lambdas/features/restore/world.ts';
import { runHistory } from '../simulation/history.ts';
import { readRegression } from '../simulation/regressions.ts';
import { fixture } from './fixture.ts';
import { valuesOf } from './values-of.ts';

const released = fixture('record-9d75fae9');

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

test('every record of release 0.2 is read, and written back with the same names and values', async () => {
  await fc.assert(
    fc.property(valuesOf(released).map(asWritten), (item) => {
      const record = fromStoredLayout(item);
      expect(readableRecordSchema.safeParse(record).error?.issues).toBeUndefined();
      expect(toStoredLayout(record)).toEqual(item);
    }),
    { numRuns: 200 },
  );
});

test('release 0.2 reads every record of a repair, a recovery, a restore and a hibernation', async () => {
  const schema = recordSchemaOf(released);
  const world = await started({}, { volume: 'ebs' });
  const items = [];
  const save = world.store.save.bind(world.store);
  world.store.save = (record, version) => {
    items.push(toStoredRecord(record));
    return save(record, version);
  };
  const changes = [
    () => kill(world, 1),
    () => kill(world, 2),
    () => restore(world),
    async () => {
      await ask(world, 'hibernate');
      await world.until(asleep(world), 300);
      await ask(world, 'wake');
    },
  ];
  for (const change of changes) {
    await change();
    await world.settle(10);
    expect(await world.until(async () => (await problems(world)).length === 0, 900)).toBe(true);
  }

  // Release 0.2 has the same `parseKnown`: it ignores unknown fields, and refuses unknown values.
  expect(items.flatMap((item) => parseKnown(schema, item).error?.issues ?? [])).toEqual([]);
  const fields = new Set(items.flatMap((item) => Object.keys(item)));
  expect([...fields]).toEqual(expect.arrayContaining(['recheck', 'sickSince', 'keptDisks', 'nameServiceId']));
  expect([...fields].filter((name) => !(name in released.properties)).sort()).toEqual([
    'consistency',
    'dnsChanges',
    'halfDoneSince',
    'handover',
    'health',
    'laterConditions',
    'outbox',
    'unusedDisks',
    'usage',
  ]);
});

test('release 0.3 reads every record of an outage and of a dispute', async () => {
  // The JSON Schema of `tenantRecordSchema` at commit c1d4074b, whose stored layout is today's.
  const schema = recordSchemaOf(fixture('record-c1d4074b'));
  const records = [];
  for (const name of ['damaged-leader-and-lost-follower.json', 'restored-majority-is-cut-off.json'])
    records.push(...(await runHistory(readRegression(name).script)).records());
  expect(records.some(({ consistency }) => consistency?.dispute?.rejected)).toBe(true);
  expect(records.some(({ health }) => health?.outage?.quietUntil)).toBe(true);
  // Release 0.3 does not know `laterConditions`, and leaves them where they are.
  const items = records.map((record) => ({ ...toStoredRecord(record), laterConditions: undefined }));
  const read = items.map((item) => parseKnown(schema, fromStoredLayout(item)));
  expect(read.flatMap(({ error }) => error?.issues ?? [])).toEqual([]);
});
