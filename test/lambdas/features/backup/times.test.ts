import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { retain } from '../../../../contracts/api/backups/retention.ts';
import { deltaName, marksOf, readDeltaName } from '../../../../contracts/backup/keys.ts';
import { maxMarksPerDelta } from '../../../../contracts/backup/time-marks.ts';
import { ulidOf } from '../../../../contracts/lib/ulid.ts';
import { spansToRetain } from '../../../../lambdas/features/2-records/backup/catalogue/pruning.ts';
import { chooseBackup, spansFor } from '../../../../lambdas/features/2-records/backup/plan/choose.ts';
import { readCatalogue } from '../../../../lambdas/features/2-records/backup/steps/catalogue.ts';
import { startMs, windowOf } from './history.ts';

const ms = (seconds) => startMs + Math.round(seconds * 1_000);
const iso = (seconds) => new Date(ms(seconds)).toISOString();
const prefix = 'c1/acme/1/';
const full = (revision, seconds, more = {}) => {
  const backupId = ulidOf(ms(seconds), '');
  const key = `${prefix}full/${backupId}.snap`;
  const at = iso(seconds);
  return {
    backupId,
    tenantId: 'acme',
    incarnation: 1,
    key,
    bytes: 1,
    revision,
    startedAt: at,
    contentAt: at,
    ...more,
  };
};
/** Each mark is `[revision, reached, current]`, in seconds. */
const keyOf = (first, last, closed, marks = []) =>
  `${prefix}delta/${deltaName(
    first,
    last,
    ulidOf(ms(closed), ''),
    marks.map(([revision, reached, current]) => ({
      revision,
      reachedAt: ms(reached),
      currentAt: ms(current),
    })),
  )}`;
const catalogueOf = (backups, keys) => ({
  backups,
  objects: backups,
  deltas: { 1: keys.map((key) => readDeltaName(key, 1)) },
});
const restoreTo = (seconds, catalogue) => chooseBackup({ kind: 'time', at: iso(seconds) }, catalogue);

test('time marks survive the name of a delta, which fits into an S3 key', () => {
  const month = 30 * 86_400_000;
  const step = fc.tuple(
    fc.integer({ min: 1, max: 250 }),
    fc.nat(month / 40),
    fc.option(fc.integer({ min: -month, max: month })),
  );
  fc.assert(
    fc.property(fc.array(step, { minLength: 1, maxLength: maxMarksPerDelta, size: 'max' }), (steps) => {
      let [revision, reachedAt] = [99, startMs - month];
      const marks = steps.map(([revisions, later, current]) => {
        revision += revisions;
        reachedAt += later;
        return { revision, reachedAt, currentAt: current === null ? 0 : reachedAt + current };
      });
      const key = `cell-1/${'t'.repeat(39)}/1000/delta/${deltaName(100, revision, ulidOf(startMs, ''), marks)}`;
      expect(marksOf(readDeltaName(key, 1))).toEqual(marks);
      expect(key.length).toBeLessThanOrEqual(1_024);
    }),
    { seed: 1 },
  );
});

describe('a restore to a time', () => {
  const marks = [
    [10, 0, 19.8],
    [11, 20, 29.7],
    [12, 30, 34],
  ];

  test('uses the time when the revisions were written, however late they were shipped', () => {
    const late = catalogueOf([full(10, 0)], [keyOf(11, 12, 600, marks)]);
    expect(restoreTo(25, late)).toMatchObject({ until: { revision: 11 }, coveredUntil: iso(25) });
    expect(restoreTo(19.9, late)).toMatchObject({ until: { revision: 10 }, coveredUntil: iso(19.8) });
  });

  test('keeps its revision when another member ships the same changes again', () => {
    const first = keyOf(11, 12, 35, [
      [10, 0, 19.8],
      [12, 20.3, 34],
    ]);
    const again = keyOf(11, 13, 90, [
      [10, 0, 19.5],
      [11, 20, 20],
      [13, 40, 80],
    ]);
    expect(restoreTo(20.1, catalogueOf([full(10, 0)], [first])).until).toEqual({ revision: 10 });
    expect(restoreTo(20.1, catalogueOf([full(10, 0)], [first, again])).until).toEqual({ revision: 10 });
  });

  test('in a hole between marks ends before the hole, and says so', () => {
    const hole = catalogueOf(
      [full(10, 0)],
      [
        keyOf(11, 20, 60, [
          [10, 0, 5],
          [20, 50, 55],
        ]),
      ],
    );
    expect(restoreTo(30, hole)).toMatchObject({ until: { revision: 10 }, coveredUntil: iso(5) });
  });

  test('is refused if changes from before that time may be missing', () => {
    const broken = catalogueOf([full(30, 100), full(10, 0)], [keyOf(11, 12, 35, marks)]);
    expect(restoreTo(33, broken)).toMatchObject({ until: { revision: 12 } });
    expect(restoreTo(50, broken)).toMatchObject({
      kind: 'none',
      problem: expect.stringContaining('are missing'),
    });
  });

  describe('between the last write and a break of the stream', () => {
    const closing = keyOf(13, 12, 81, [[12, 33, 80]]);
    const snapshots = [full(30, 100), full(10, 0)];
    const shipped = keyOf(11, 12, 35, marks);
    const gap = { cause: 'missing', afterRevision: 12, since: iso(80), until: iso(100) };

    test.each([
      ['the closing delta', catalogueOf(snapshots, [shipped, closing])],
      ['the record', { ...catalogueOf(snapshots, [shipped]), gaps: [gap] }],
    ])('is possible up to the break, whose time is known from %s', (_source, catalogue) => {
      for (const seconds of [50, 80]) {
        expect(restoreTo(seconds, catalogue)).toMatchObject({
          segments: [{ key: shipped }],
          until: { revision: 12 },
          coveredUntil: iso(seconds),
        });
      }
      expect(restoreTo(82, catalogue)).toMatchObject({
        problem: expect.stringContaining(
          `was current until ${iso(80)}; the backups resume with revision 30 at ${iso(100)}`,
        ),
      });
    });

    test('stays possible after pruning, also if nothing was written since the oldest snapshot', () => {
      const { keep } = retain(
        catalogueOf([full(30, 100), full(12, 40)], [closing]),
        windowOf(1),
        new Date(ms(200)),
      );
      const pruned = catalogueOf(
        keep.backups,
        keep.deltas.map(({ key }) => key),
      );
      expect(restoreTo(70, pruned)).toMatchObject({ segments: [], coveredUntil: iso(70) });
    });
  });

  test('in deltas of an earlier release uses the copy that was shipped first', () => {
    const [first, again] = [keyOf(11, 12, 35), keyOf(11, 13, 90)];
    const choice = restoreTo(32, catalogueOf([full(10, 0)], [first, again]));
    expect(choice).toMatchObject({
      segments: [{ key: first }],
      until: { at: iso(32) },
      coveredUntil: iso(0),
    });
  });
});

/** A bucket with these keys that counts its listings. */
function bucketOf(backups, deltaKeys) {
  const keys = [...deltaKeys, ...backups.map(({ key }) => key).sort()];
  const bucket = {
    pages: 0,
    store: { listBackups: async () => backups },
    objects: {
      async list(below, { after, limit }) {
        bucket.pages += 1;
        const from = keys.findIndex((key) => key > after);
        const page = from < 0 ? [] : keys.slice(from, from + limit);
        return page.filter((key) => key.startsWith(below)).map((key) => ({ key, bytes: 1 }));
      },
    },
  };
  return bucket;
}

test('with a million deltas, choosing a backup and pruning list only a few pages', {
  tags: 'exhaustive',
}, async () => {
  // A delta of 20 revisions every 5 s, and a full snapshot every hour.
  const count = 1_000_000;
  const id = ulidOf(startMs, '');
  const keys = Array.from(
    { length: count },
    (_, n) => `${prefix}delta/${deltaName(20 * n + 2, 20 * n + 21, id)}`,
  );
  const backups = Array.from({ length: Math.ceil(count / 720) }, (_, n) =>
    full(14_400 * n + 1, 3_600 * n),
  ).reverse();
  const pagesFor = async (spansOf) => {
    const bucket = bucketOf(backups, keys);
    const catalogue = await readCatalogue(bucket, 'c1', 'acme', spansOf);
    expect(bucket.pages).toBeLessThanOrEqual(6);
    return catalogue;
  };
  for (const [target, revision] of [
    [{ kind: 'newest' }, 20 * count + 1],
    [{ kind: 'revision', revision: 9_000_001 }, 9_000_001],
  ]) {
    const choice = chooseBackup(target, await pagesFor((all) => spansFor(target, all)));
    expect(choice).toMatchObject({ kind: 'chosen', revision });
    expect(choice.gap).toBeUndefined();
  }
  await pagesFor((all) => spansFor({ kind: 'time', at: iso(2_000_000) }, all));
  const { drop, keep } = retain(await pagesFor(spansToRetain), windowOf(24), new Date(ms(5 * count)));
  expect(drop.deltas.map(({ key }) => key)).toEqual(keys.slice(0, 1_000));
  expect(keep.deltas.at(-1).key).toBe(keys.at(-1));
});

test('after a mismatch, the older backup is kept with its deltas, and preferred to later copies of the cluster', async () => {
  const mismatch = { at: iso(100), revision: 12, problem: 'the backup has 3 keys, the member 2' };
  const backups = [full(13, 200), full(10, 50, { mismatch }), full(5, 0)];
  const catalogue = await readCatalogue(bucketOf(backups, [keyOf(11, 13, 150)]), 'c1', 'acme');
  expect(chooseBackup({ kind: 'revision', revision: 13 }, catalogue)).toMatchObject({
    full: { revision: 10 },
    doubt: mismatch.problem,
  });
  expect(retain(catalogue, windowOf(1), new Date(ms(100 * 86_400))).drop).toEqual({
    backups: [],
    deltas: [],
  });
  // Without the deltas, only the later backup has the newest writes.
  expect(
    chooseBackup({ kind: 'newest' }, { ...catalogue, deltas: { 1: [readDeltaName(keyOf(13, 13, 150), 1)] } }),
  ).toMatchObject({
    full: { revision: 13 },
    doubt: expect.stringContaining('differed'),
  });
});
