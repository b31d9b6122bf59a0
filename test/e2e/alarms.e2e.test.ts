import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { type AlarmKind, alarmKinds, alarmName } from '../../contracts/api/monitoring/alarm-names.ts';
import { etcd3Client } from './support/cloud/clients.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { recordsOf } from './support/cloud/record.ts';
import { isThorough } from './support/cloud/runtime.ts';
import { printTimelines } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import { calm } from './support/recovery-times/times.ts';
import {
  type Alarming,
  alarming,
  deployment,
  type Fault,
  keepLooking,
} from './support/scenarios/alarming.ts';
import { operating } from './support/scenarios/operating.ts';

/**
 * The fault in each runbook triggers its alarm, and the runbook's remedy clears it. Each fault pages once, however many
 * alarms it triggers. Tenants have their faults at the same time, and no alarm of one tenant may page for another.
 * With these factors, a period of five minutes takes 15 s, and an age of 15 minutes is reached after a minute.
 */
const timeLapse = { speed: 20, ageSpeed: 15 };
const timeout = 15 * 60_000;

/** Has three members and gets one fault after another. The other tenants have one member and one fault each. */
const acme = 'acme';
const small = { full: 'full', stale: 'stale', doubted: 'doubted', old: 'old', stuck: 'stuck', slow: 'slow' };
/** CI tries one fault of each sort: writes stop, and backups fall behind. */
const smallTenants = isThorough ? Object.values(small) : [small.stale];
/**
 * The time lapse does not speed up new members, so they take about as long as quorum-at-risk waits. A fault that costs a
 * member therefore lasts until that alarm has fired too. Otherwise it might fire after the first one has cleared, and
 * page a second time.
 */
const splitBrain = ['split-brain', 'quorum-at-risk'] as const;
const lostQuorum = ['not-writable', 'repeated-outages', 'quorum-at-risk'] as const;
const faultsOfAcme = isThorough
  ? // The repair of a quorum at risk makes no progress here, which also triggers operation-stuck.
    ([splitBrain, ['quorum-at-risk', 'operation-stuck'], lostQuorum] as const)
  : [lostQuorum];
/** The cell's page for a quorum at risk. For the reason above, the other faults of `acme` may trigger it too. */
const dataAtRisk = `${deployment}-c1-data-at-risk`;
const tenants = [acme, ...smallTenants];
const quotaMiB = 16;
const filledTo = 0.92;

let cloud: TestCloud;
let stopLooking: () => Promise<void>;
const alarms: Alarming = alarming(() => cloud);
beforeAll(async () => {
  cloud = await testCloud();
  await Promise.all([
    cloud.create(acme, {}, 300_000),
    ...smallTenants.map((name) =>
      cloud.create(name, { members: 1, ...(name === small.full && { quotaMiB }) }, 300_000),
    ),
  ]);
  Object.assign(cloud.cloud.alarms, timeLapse);
  stopLooking = keepLooking(() => cloud, tenants, 4_000);
}, 600_000);
afterEach(({ task }) => {
  if (task.result?.state !== 'fail') return;
  alarms.print();
  return printTimelines(cloud, tenants);
});
afterAll(async () => {
  await stopLooking?.();
  await cloud?.dispose();
});

const of = (tenantId: string, kind: AlarmKind | 'page' | 'outage') => alarmName(deployment, tenantId, kind);

const drive = (tenantId: string, kinds: readonly AlarmKind[], more: Partial<Fault> = {}) =>
  alarms.drive({
    runbook: kinds[0]!,
    alarms: kinds.map((kind) => of(tenantId, kind)),
    page: of(tenantId, 'page'),
    meant: { acme: tenantId },
    ...more,
  });

/** Waits until `acme` has all three members, and gives the runbook its two followers. */
async function withFollowers(): Promise<Pick<Fault, 'meant'>> {
  const { members } = await calm(cloud, acme, 300_000);
  const [first, second] = members.filter(({ isLeader }) => !isLeader);
  return { meant: { '<follower>': first!.name, '<other follower>': second!.name } };
}

/** Fills the database up to `filledTo` of its quota: beyond the quota etcd refuses writes, which is another fault. */
async function fill(tenantId: string): Promise<void> {
  const client = await etcd3Client(cloud, tenantId);
  const value = Buffer.alloc(64 * 1024, 'x');
  const enough = filledTo * quotaMiB * 1024 * 1024;
  for (let key = 0; Number((await client.maintenance.status()).dbSize) < enough; key += 1) {
    await client.put(`big/${key}`).value(value);
    // dbSize lacks the writes of the last 100 ms, unless a hash commits them (`hash` in server/storage/mvcc/kvstore.go).
    await client.maintenance.hash();
  }
  client.close();
}

/** Changes the record as if the tenant's CA were nearly ten years old, with the given number of days left. */
const ageAuthority = (tenantId: string, daysLeft: number) =>
  recordsOf(cloud).change(tenantId, (record) => {
    if (record.pki === undefined) return undefined;
    const at = (days: number) => new Date(Date.now() + days * 86_400_000).toISOString();
    return { ...record, pki: { ...record.pki, validFrom: at(daysLeft - 3_650), validUntil: at(daysLeft) } };
  });

test('tenants have their alarms soon after creation, and none of them is firing', { timeout }, async () => {
  for (const tenantId of tenants) await alarms.becomes(of(tenantId, 'page'), 'OK');
  const ofTenants = () =>
    cloud.cloud.alarms.all().filter(({ alarm }) => alarm.AlarmName.startsWith(`${deployment}/`));
  await until('all alarms to be OK', () => ofTenants().every(({ state }) => state === 'OK'), {
    deadlineMs: 600_000,
    everyMs: 1_000,
  });
  // A tenant of one member has no alarm quorum-at-risk, because it never has a member to spare.
  const expected = (alarmKinds.length + 2) * tenants.length - smallTenants.length;
  expect(ofTenants()).toHaveLength(expected);
  alarms.count();
});

describe('a fault fires its alarm, pages once, and clears after its runbook is followed', {
  timeout,
  concurrent: true,
}, () => {
  test(faultsOfAcme.map(([kind]) => kind).join(', then '), async () => {
    for (const kinds of faultsOfAcme) {
      const paged = () => alarms.becomes(dataAtRisk, 'ALARM');
      await drive(acme, kinds, {
        ...(await withFollowers()),
        ...(kinds[0] === 'quorum-at-risk' && { meanwhile: paged }),
      });
    }
  });

  const faults: Record<string, [what: string, kind: AlarmKind, more?: Partial<Fault>]> = {
    [small.full]: [
      'the database is nearly full, and automation is paused',
      'space',
      { by: () => fill(small.full) },
    ],
    [small.stale]: ['S3 refuses every call', 'backup-not-fresh'],
    [small.doubted]: ['the newest backup is damaged, and no other can be taken', 'backup-not-proven'],
    [small.old]: [
      'the CA is about to expire, and automation is paused',
      'certificate-expiry',
      { by: () => ageAuthority(small.old, 370) },
    ],
    [small.stuck]: ['an operation makes no progress', 'operation-stuck'],
    [small.slow]: ['the only member gets little processor time', 'slow'],
  };
  for (const tenantId of smallTenants) {
    const [what, kind, more] = faults[tenantId];
    test(`${kind}: ${what}`, async () => {
      const [member] = (await cloud.tenant(tenantId)).members;
      await drive(tenantId, [kind], { meant: { acme: tenantId, '<member>': member.name }, ...more });
    });
  }
});

test('as many pages as faults, and each alarm that fired belongs to its fault', () => {
  const pages = [...faultsOfAcme.map(() => acme), ...smallTenants].map((tenantId) => of(tenantId, 'page'));
  // A split brain is also an outage.
  const critical = [
    ...faultsOfAcme.flatMap(([kind]) => (kind === 'quorum-at-risk' ? [] : of(acme, 'outage'))),
    ...(isThorough ? [of(acme, 'split-brain')] : []),
  ];
  const ofTenants = (names: string[]) => names.filter((name) => name !== dataAtRisk).sort();
  expect(ofTenants(alarms.paged('critical'))).toEqual(critical.sort());
  expect(ofTenants(alarms.paged())).toEqual([...pages, ...critical].sort());
  if (isThorough) expect(alarms.paged('critical')).toContain(dataAtRisk);
  const fitting = [
    // A lost quorum and a split brain also trigger quorum-at-risk, and their repairs may last long enough for
    // operation-stuck. No change is backed up without a quorum.
    ...([...lostQuorum, 'operation-stuck', 'split-brain', 'backup-not-fresh'] as const).map((kind) =>
      of(acme, kind),
    ),
    // The cell's counterpart of not-writable, which pages only during a storm.
    `${deployment}-c1-writes-stopped`,
    `${deployment}-c1-quorum-at-risk`,
    of(small.full, 'space'),
    of(small.slow, 'slow'),
    of(small.stale, 'backup-not-fresh'),
    of(small.doubted, 'backup-not-proven'),
    // The backup that should replace the damaged one cannot be taken.
    of(small.doubted, 'operation-stuck'),
    of(small.old, 'certificate-expiry'),
    of(small.stuck, 'operation-stuck'),
    // It stays at one member, although its spec asks for three.
    of(small.stuck, 'quorum-at-risk'),
  ];
  expect(alarms.turnedOn().filter((name) => !fitting.includes(name))).toEqual([]);
});

test('the alarms of a deleted tenant are removed', { timeout }, async () => {
  await stopLooking();
  const { operation } = await operating(() => cloud, small.stale).command(
    'delete',
    small.stale,
    '--yes',
    '--no-final-backup',
  );
  await cloud.ended(operation);
  await until('the alarms of the deleted tenant to be gone', () =>
    cloud.cloud.alarms.all().every(({ alarm }) => !alarm.AlarmName.includes(`/${small.stale}/`)),
  );
});
