import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { TestCloud } from './support/cloud/cloud.ts';
import { proving } from './support/cloud/proving.ts';
import { recordsOf } from './support/cloud/record.ts';
import { isThorough } from './support/cloud/runtime.ts';
import { timelineOf } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import { type Load, startLoad, usualLoad } from './support/load/load.ts';
import { Stage } from './support/stage.ts';

const stage = new Stage();
const { tenantId } = stage;

let cloud: TestCloud;
let load: Load;
const backups = proving(() => cloud, tenantId);

beforeAll(async () => {
  cloud = await stage.enter({ unreachableSeconds: 60, volume: 'ephemeral' });
  load = await startLoad(cloud, tenantId, { perSecond: 50, ...usualLoad });
  expect(await backups.now('backups')).toMatchObject({ state: 'succeeded' });
});
afterAll(() => load?.stop().catch(() => {}));

const lines = async () => (await timelineOf(cloud, tenantId)).map(({ message }) => message);
const newest = async () => (await backups.list()).backups[0]!;
/** Number of keys at a revision, as the cluster itself counts them. */
const keysAt = async (revision: number): Promise<number> => {
  const asked = ['get', '', '--prefix', '--count-only', '--write-out', 'fields', '--rev', String(revision)];
  const { code, stdout, stderr } = await cloud.cli('etcdctl', tenantId, '--', ...asked);
  if (code !== 0) throw new Error(stderr);
  return Number(/"Count" : (\d+)/.exec(stdout)?.[1]);
};
const snapshotAndDeltas = async () => {
  const full = await newest();
  // Waits for more than one delta, so that others remain when the test damages one.
  await backups.shipped(600, full.revision);
  return full;
};

test('a drill restores the newest full snapshot and the deltas after it, and the result matches the cluster', async () => {
  const full = await snapshotAndDeltas();
  const { code, stderr, stdout } = await cloud.cli('backup verify', tenantId, '--wait');
  expect([code, stdout]).toEqual([0, expect.stringContaining('is verified')]);
  expect(stderr).toContain('Verifying the newest backup');
  const { proof } = await newest();
  expect(proof!.revision).toBeGreaterThan(full.revision + 500);
  expect(proof!.keys).toBe(await keysAt(proof!.revision));
  console.log(
    `drill: ${proof!.keys} keys, revision ${full.revision} + ${proof!.revision - full.revision}, ${proof!.seconds} s`,
  );
  expect((await backups.becomes('BackupProven', 'True')).message).toContain(`revision ${proof!.revision}`);
  expect((await cloud.cli('backup list', tenantId)).stdout).toMatch(/\d+ keys restored/);
  expect((await cloud.tenant(tenantId)).worker).toBeNull();
});

const damages = [
  { what: 'a bit of the full snapshot flipped', act: 'flip-backup', object: 'full' },
  { what: 'a bit of a delta flipped', act: 'flip-backup', object: 'segment' },
  { what: 'the full snapshot lost', act: 'lose-backup', object: 'full' },
  { what: 'a delta lost', act: 'lose-backup', object: 'segment' },
] as const;

describe.each(isThorough ? damages : [damages[0], damages[3]])('$what', ({ act, object }) => {
  let victim: Awaited<ReturnType<typeof newest>>;
  let hurt: string;
  let found: Awaited<ReturnType<typeof backups.now>>;
  let struckAt: number;
  beforeAll(async () => {
    victim = await snapshotAndDeltas();
    const { incarnation } = await recordsOf(cloud).read(tenantId);
    const part = object === 'full' ? victim.key : `/${tenantId}/${incarnation.number}/delta/`;
    const told = await cloud.cloud.hurt.act({ do: act, key: part });
    hurt = /\S+\.(snap|delta\.zst)/.exec(told)![0];
    // Without later deltas, the damaged one could be mistaken for a delta that has not been shipped yet.
    await backups.shipped(300, await backups.shipped(0, 0));
    struckAt = Date.now();
    found = await backups.now('drill');
  });

  test('the drill fails, and its message, the condition and the timeline say what is damaged', async () => {
    expect(found.state).toBe('failed');
    const names = act === 'flip-backup' || object === 'full' ? hurt : victim.backupId;
    expect(found.message).toContain(names);
    // The replacement exists within seconds, so a slow check may find the condition already True again.
    const condition = await backups.condition('BackupProven');
    if (condition?.status === 'False') {
      expect(condition).toMatchObject({
        reason: 'ProofFailed',
        message: expect.stringContaining(victim.backupId),
      });
    } else {
      expect(Date.parse(condition!.since)).toBeGreaterThan(struckAt);
    }
    const told = await lines();
    expect(
      told.filter((line) => line.startsWith('Drill:') && line.includes('cannot be restored')).at(-1),
    ).toContain(names);
  });

  test('the damage is marked, and no restore uses a damaged full snapshot', async () => {
    const { backups: all } = await backups.list();
    const marked = all.find(({ backupId }) => backupId === victim.backupId)!;
    if (object === 'full') expect(marked.damaged?.problem).toBeTruthy();
    else if (act === 'flip-backup') expect(marked.damagedSegments?.map(({ key }) => key)).toEqual([hurt]);
    expect(object === 'segment' && marked.damaged).toBeFalsy();
    const { code, stdout } = await cloud.cli('restore', tenantId, '--to', 'newest', '--dry-run', '--json');
    expect(code).toBe(0);
    const { estimate } = JSON.parse(stdout);
    if (object === 'full') expect(estimate.backupId).not.toBe(victim.backupId);
  });

  test('another full snapshot is taken and verified immediately', async () => {
    const proven = await until(
      'the replacement to be proven',
      async () => {
        const first = await newest();
        return first.backupId !== victim.backupId && first.proof !== undefined && first;
      },
      { deadlineMs: 180_000, everyMs: 500 },
    );
    expect(proven.reason).toBe('replacement');
    console.log(
      `${act} ${object}: found and replaced and proven in ${((Date.parse(proven.proof!.at) - struckAt) / 1_000).toFixed(1)} s`,
    );
    expect((await backups.becomes('BackupProven', 'True')).message).toContain(
      `revision ${proven.proof!.revision}`,
    );
  });
});

test('the damaged backups and the drills did not disturb the cluster', async () => {
  const report = await load.stop();
  console.log(
    `${report.acknowledged} writes, ${report.retried} retried, longest gap ${report.longestGapMs} ms`,
  );
  expect(report.failed).toEqual([]);
  expect(report.lost).toEqual([]);
  expect(await cloud.tenant(tenantId)).toMatchObject({ phase: 'available', remediation: null, worker: null });
});
