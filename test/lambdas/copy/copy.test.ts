import { beforeEach, describe, expect, test } from 'vitest';
import { checkCopy } from '../../../cli/check/deployed/copy.ts';
import { heartbeatKey } from '../../../contracts/api/backups/copy.ts';
import { drillCopy, measureLag } from '../../../lambdas/functions/copy/copy.ts';
import { createSource, type Source } from '../../fakes/source-bucket.ts';

const [minute, day] = [60_000, 86_400_000];
let source: Source;
let now: Date;
let metrics: Record<string, number>;
let verified: number[];
let damage: string | undefined;

beforeEach(async () => {
  source = await createSource();
  now = new Date(Date.parse(source.descriptor.writtenAt) + minute);
  [metrics, verified, damage] = [{}, [], undefined];
});

const deps = () => ({
  ...source,
  retentionDays: 35,
  clock: { now: () => now },
  log: { info() {}, warn() {}, error() {} },
  metrics: { fleet: (figures) => Object.assign(metrics, figures) },
  async verify({ expectedRevision }) {
    if (damage) throw new Error(damage);
    verified.push(expectedRevision);
    return 'Restored.';
  },
});

/** Lets time pass and runs the function. @returns the state of the tenant's last drill */
async function drillAfter(ms: number): Promise<string | undefined> {
  now = new Date(now.getTime() + ms);
  return (await drillCopy(deps(), new Date(now.getTime() + 14 * minute))).acme?.state;
}
const check = () => {
  source.texts.set(heartbeatKey, JSON.stringify({ at: now }));
  return checkCopy('the copy', async (key) => source.texts.get(key), [source.tenant], now);
};
const left = () => [...source.keys].filter((key) => /snap$|zst$/.test(key)).length;

describe('drills at the second site', () => {
  test('restore the newest state once a day', async () => {
    expect([await drillAfter(0), await drillAfter(day / 2), await drillAfter(day / 2)]).toEqual([
      'verified',
      'verified',
      'verified',
    ]);
    expect([verified, metrics]).toEqual([[30, 30], { CopyUnverifiedTenants: 0 }]);
    expect(await check()).toMatchObject({ level: 'ok', says: expect.stringContaining('1 tenant verified') });
  });

  test('write nothing into a bucket that was emptied, so that its stack can be destroyed', async () => {
    await drillAfter(0);
    const written: string[] = [];
    const emptied = {
      ...deps(),
      descriptors: { ...source.descriptors, list: async () => [] },
      documents: { read: async () => undefined, write: async (key: string) => void written.push(key) },
    };
    await drillCopy(emptied, new Date(now.getTime() + 14 * minute));
    await measureLag(emptied);
    expect(written).toEqual([]);
  });

  test('fail for a damaged object, and are repeated until they succeed', async () => {
    damage = 'its SHA-256 differs';
    expect([await drillAfter(0), metrics]).toEqual(['failed', { CopyUnverifiedTenants: 1 }]);
    expect(await check()).toMatchObject({ level: 'problem', says: expect.stringContaining(damage) });
    damage = undefined;
    expect([await drillAfter(15 * minute), metrics]).toEqual(['verified', { CopyUnverifiedTenants: 0 }]);
  });

  test('wait for a delta that is late, and fail if it never arrives', async () => {
    source.addDelta(41, 50);
    expect([await drillAfter(0), metrics.CopyUnverifiedTenants]).toEqual(['waiting', 0]);
    expect([await drillAfter(15 * minute), await drillAfter(15 * minute)]).toEqual(['failed', 'failed']);
    source.addDelta(31, 40);
    expect([await drillAfter(15 * minute), verified]).toEqual(['verified', [50]]);
  });

  test('pass for a busy tenant that always has objects in transit', async () => {
    source.addDelta(41, 50);
    await drillAfter(0);
    source.addDelta(31, 40);
    source.addDelta(61, 70);
    expect([await drillAfter(15 * minute), verified]).toEqual(['verified', [50]]);
  });

  test.each(['creating', 'failed'])(
    'do not page for a tenant that is %s and has no backup',
    async (phase) => {
      source.tenant.status = { ...source.tenant.status, phase };
      source.descriptor.backups.length = 0;
      source.keys.clear();
      for (const ms of [0, 15 * minute, day]) expect(await drillAfter(ms)).toBe('waiting');
      expect(metrics).toEqual({ CopyUnverifiedTenants: 0 });
    },
  );

  test.each([
    ['snapshot', /\.snap$/],
    ['CA key', /\.pem$/],
  ])('fail if the %s never arrives', async (_what, lost) => {
    for (const key of source.keys) if (lost.test(key)) source.keys.delete(key);
    expect([await drillAfter(0), await drillAfter(15 * minute)]).toEqual(['waiting', 'failed']);
  });
});

describe('retention of the copy', () => {
  test('keeps the newest state for ever if nothing newer arrives', async () => {
    expect([await drillAfter(400 * day), verified, left()]).toEqual(['verified', [30], 3]);
  });

  test('keeps everything for the retention period, and then only what the oldest restorable time needs', async () => {
    source.addFull(30, { manifest: false });
    await drillAfter(34 * day);
    expect(left()).toBe(4);
    source.addDelta(31, 40, now);
    await drillAfter(2 * day);
    expect([left(), verified.at(-1)]).toEqual([2, 40]);
  });

  test('removes a deleted tenant only after the retention', async () => {
    source.descriptor.tombstones.push({ id: source.tenant.id });
    await drillAfter(34 * day);
    expect(left()).toBe(3);
    await drillAfter(2 * day);
    expect([[...source.keys], await source.descriptors.list({})]).toEqual([[], []]);
  });
});

test('the lag is the age of the heartbeat, and nanny check reports a large one', async () => {
  await measureLag(deps());
  expect(metrics).toEqual({});
  source.texts.set(heartbeatKey, JSON.stringify({ at: new Date(now.getTime() - 20 * minute) }));
  await measureLag(deps());
  expect(metrics).toEqual({ CopyLagSeconds: 1_200 });
  expect(
    (await checkCopy('the copy', async (key) => source.texts.get(key), [source.tenant], now)).level,
  ).toBe('problem');
});

test('the check does not pass while a tenant is not known to be restorable from the copy', async () => {
  expect(await check()).toMatchObject({
    level: 'warning',
    says: expect.stringContaining('acme (no drill yet)'),
  });
  source.keys.clear();
  expect([await drillAfter(0), (await check()).level]).toEqual(['waiting', 'warning']);
});
