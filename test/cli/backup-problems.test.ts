import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { Backup } from '../../contracts/api/backups/backup.ts';
import { deltaName } from '../../contracts/backup/keys.ts';
import type { StreamGap } from '../../contracts/wire/stream-gap.ts';
import { backup } from '../contracts/tenant-record.ts';
import { upTo } from '../fakes/sim/sim-bucket.ts';
import { type CliWorld, createWorldWithTenant } from './world.ts';

let world: CliWorld;
let older: Backup;
let newer: Backup;
let nowMs: number;
/** The keys of the deltas in the bucket. */
let deltas: string[];
const ago = (minutes: number): string => new Date(nowMs - minutes * 60_000).toISOString();
const listed = async () => (await world.run(['backup', 'list', 'acme', '--json'])).json;

async function storeBackup(backupId: string, revision: number, at: string): Promise<Backup> {
  const times = { startedAt: at, contentAt: at, endedAt: at };
  const stored = backup('acme', backupId, { revision, ...times });
  await world.api.store.putBackup(stored);
  world.api.bucket.put(stored.key, upTo(revision));
  return stored;
}

beforeEach(async () => {
  world = await createWorldWithTenant();
  nowMs = world.api.deps.clock.now().getTime();
  deltas = [];
  const { bucket } = world.api;
  const snapshotKeys = bucket.keys.bind(bucket);
  bucket.keys = () => [...snapshotKeys(), ...deltas];
  older = await storeBackup('01KB0000000000000000000001', 100, ago(60));
  newer = await storeBackup('01KB0000000000000000000002', 900, ago(5));
  const { backupId, incarnation, revision, bytes, reason, startedAt, contentAt, endedAt } = newer;
  const last = { backupId, incarnation, revision, bytes, reason, startedAt, contentAt, endedAt };
  await world.api.write('acme', (tenant) => ({ ...tenant, backups: { last } }));
});
afterEach(() => world.close());

describe('gaps in the change stream', () => {
  const gap = (cause: StreamGap['cause'], afterRevision: number, from: number, to: number): StreamGap => ({
    cause,
    afterRevision,
    since: ago(from),
    until: ago(to),
  });

  const keyOf = (first: number, last: number, isTimed = true): string => {
    const marks = [first - 1, last].map((revision) => ({
      revision,
      reachedAt: Date.parse(ago(minutesOf(isTimed ? first - 1 : revision))),
      currentAt: Date.parse(ago(minutesOf(revision))),
    }));
    return `cell-1/acme/1/delta/${deltaName(first, last, newer.backupId, marks)}`;
  };
  /** Revision 100 is an hour old, and every further 100 revisions took five minutes. */
  const minutesOf = (revision: number): number => 65 - revision / 20;
  const record = (gaps: StreamGap[]) =>
    world.api.write('acme', (tenant) => ({ ...tenant, backups: { ...tenant.backups, gaps } }));
  const lines = async () =>
    (await world.run(['backup', 'list', 'acme'])).out
      .split('\n')
      .filter((line) => /^[A-Z][a-z]+ /.test(line));

  test('are not shown for an unbroken stream, whatever a member has reported', async () => {
    deltas.push(keyOf(101, 400), keyOf(401, 900), keyOf(201, 500, false));
    await record([gap('untimed', 200, 55, 40), gap('missing', 400, 45, 5)]);
    expect((await listed()).gaps).toEqual([]);
    expect((await world.run(['backup', 'list', 'acme'])).out).toMatch(/^Restorable .* \(revision 900\)$/m);
  });

  test('are listed oldest first with their causes, unless they precede the restorable period', async () => {
    const key = keyOf(601, 700);
    deltas.push(keyOf(101, 200), keyOf(301, 400), keyOf(401, 500, false), keyOf(501, 600), key);
    await storeBackup('01KB0000000000000000000003', 300, ago(50));
    await record([gap('missing', 10, 90, 80), gap('untimed', 400, 45, 40)]);
    const damagedSegments = [{ key, at: ago(6), problem: 'it is no frame' }];
    await world.api.store.putBackup({ ...older, damagedSegments });

    // A missing or damaged delta leaves a gap up to the next full backup.
    expect((await listed()).gaps).toEqual([
      gap('missing', 200, 55, 50),
      gap('untimed', 400, 45, 40),
      gap('damaged', 600, 35, 5),
    ]);
    expect((await lines()).filter((line) => /^(Restorable|Gap)/.test(line))).toEqual([
      expect.stringMatching(/\(revision 900\), except:$/),
      expect.stringMatching(/\d:\d\d to .*\d:\d\d: the changes after revision 200 are not in S3$/),
      expect.stringContaining('after revision 400 have no exact times'),
      expect.stringContaining('after revision 600 are in a damaged delta'),
    ]);
  });

  test('include a period in which the clock was wrong, and a restore to a time in it is refused', async () => {
    deltas.push(...[1, 2, 3, 4, 5, 6, 7, 8].map((n) => keyOf(n * 100 + 1, n * 100 + 100)));
    const estimate = async () =>
      (await world.run(['restore', 'acme', '--to', ago(44), '--dry-run', '--json'])).json.estimate;
    expect(await estimate()).toMatchObject({ revision: 500, shortfallSeconds: null });
    const clockCorrections = [{ since: ago(46), until: ago(43) }];
    await world.api.write('acme', (tenant) => ({
      ...tenant,
      backups: { ...tenant.backups, clockCorrections },
    }));
    expect((await listed()).gaps).toEqual([gap('untimed', 400, 46, 43)]);
    expect(await world.run(['restore', 'acme', '--to', ago(44), '--yes'])).toMatchObject({
      code: 1,
      err: expect.stringContaining(`revision 400, with every write before ${ago(46)}`),
    });
  });

  test('the restorable period ends with the deltas in the bucket, not with those in the record', async () => {
    deltas.push(keyOf(101, 900), keyOf(901, 1_220));
    const holder = { member: newer.member, incarnation: 1, chain: older.backupId, since: ago(60) };
    await world.api.write('acme', (tenant) => ({
      ...tenant,
      backups: { ...tenant.backups, holder: { ...holder, shippedRevision: 1_300, upToDateAt: ago(0) } },
    }));
    expect(await listed()).toMatchObject({
      restorable: { until: ago(4), revision: 1_220 },
      rpoSeconds: 240,
      trouble: expect.stringContaining('after revision 1220'),
    });
  });

  test('a snapshot that the bucket lacks is damaged, and the restorable period begins after it', async () => {
    await world.api.bucket.remove([older.key]);
    const { backups, restorable } = await listed();
    expect(backups[1].damaged.problem).toBe('its object is no longer in the bucket');
    expect(restorable.from).toBe(newer.contentAt);
  });

  test('a very long stream is listed in part, and the record stands in for the rest', async () => {
    for (let revision = 101; revision <= 40_000; revision += 1)
      deltas.push(`cell-1/acme/1/delta/${deltaName(revision, revision, newer.backupId)}`);
    await world.api.store.putBackup({ ...newer, revision: 39_000 });
    const unlisted = gap('missing', 27_000, 20, 5);
    await record([gap('missing', 200, 50, 45), unlisted]);
    expect(await listed()).toMatchObject({
      restorable: { revision: 40_000 },
      gaps: [unlisted],
      unchecked: expect.stringMatching(/revisions 25\d+ to 39000/),
    });
  });

  test('if the bucket cannot be listed, the list says that it is unchecked', async () => {
    world.api.bucket.list = () => Promise.reject(new Error('AccessDenied'));
    expect(await lines()).toContainEqual(expect.stringMatching(/^Unchecked .*cannot be listed/));
  });
});

describe('after a drill has found a mismatch', () => {
  const disputed = async () =>
    (await listed()).backups.flatMap(({ backupId, mismatch, doubted }: Backup) =>
      mismatch || doubted ? [backupId] : [],
    );
  beforeEach(async () => {
    const mismatch = { at: ago(6), revision: 800, problem: 'the hashes differ' };
    await world.api.store.putBackup({ ...older, mismatch });
  });

  test('a plain drill leaves the older backup disputed and the newer one suspect', async () => {
    expect((await world.run(['backup', 'verify', 'acme'])).code).toBe(0);
    expect(await disputed()).toEqual([newer.backupId, older.backupId]);
  });

  test('drill --accept-cluster clears both, keeps the backups and starts a drill', async () => {
    const { code, json } = await world.run(['backup', 'verify', 'acme', '--accept-cluster', '--json']);
    expect([code, json.operation.kind]).toEqual([0, 'drill']);
    expect((await listed()).backups).toEqual(
      [newer, older].map((each) => ({ ...each, expiresAt: expect.any(String) })),
    );
  });

  test('drill --accept-cluster leaves the mismatch of an earlier incarnation alone', async () => {
    await world.api.write('acme', (tenant) => ({
      ...tenant,
      incarnation: { ...tenant.incarnation, number: 2 },
      backups: { last: { ...tenant.backups!.last!, incarnation: 2 } },
    }));
    expect((await world.run(['backup', 'verify', 'acme', '--accept-cluster'])).code).toBe(0);
    expect(await disputed()).toEqual([newer.backupId, older.backupId]);
  });

  test('a refused drill --accept-cluster changes nothing', async () => {
    expect((await world.run(['delete', 'acme', '--yes'])).code).toBe(0);
    expect((await world.run(['backup', 'verify', 'acme', '--accept-cluster'])).code).toBe(1);
    expect(await disputed()).toEqual([newer.backupId, older.backupId]);
  });
});
