import { describe, expect, test } from 'vitest';
import type { Observation } from '../../../lambdas/engine/observe/observation.ts';
import type { Step } from '../../../lambdas/engine/step.ts';
import { withClusterDisksKept } from '../../../lambdas/features/1-cluster/disks/changes.ts';
import type { Disk } from '../../../lambdas/model/disk.ts';
import type { TenantRecord } from '../../../lambdas/model/record/tenant.ts';
import { checkStep } from '../../../lambdas/safety/check-step.ts';
import { whyOrphanStays } from '../../../lambdas/safety/disks.ts';
import { ago, lostQuorum, names, now, zones } from './lost-quorum.ts';

const lost = (over: Partial<TenantRecord> = {}): TenantRecord => lostQuorum({}, over);

const allStopped: Observation = {
  names: [],
  nannies: {},
  allTasks: true,
  tasks: Object.fromEntries(
    names.map((memberName, index) => [
      `task/${index}`,
      { taskArn: `task/${index}`, memberName, lastStatus: 'STOPPED', desiredStatus: 'STOPPED' },
    ]),
  ),
};

const disk = (memberName: string, over: Partial<Disk> = {}): Disk => ({
  volumeId: `vol-${memberName}`,
  state: 'kept',
  tenantId: 'acme',
  memberName,
  createdAt: ago(900),
  ...over,
});
const check = (step: Step, tenant: TenantRecord, observation: Observation = allStopped) =>
  checkStep({ step, tenant, observation, now, zones });
const refused = (reason: string | RegExp) => ({
  allowed: false,
  rule: 'S6',
  reason: expect.stringMatching(reason),
});

describe('S6, disks stay', () => {
  const remove = (...of: string[]): Step => ({
    kind: 'remove-disks',
    volumeIds: of.map((name) => `vol-${name}`),
  });
  const former = disk('mformer00');
  const serving = (count: number): Observation => ({
    ...allStopped,
    tasks: {},
    nannies: Object.fromEntries(
      names.slice(0, count).map((memberName, index) => [
        memberName,
        {
          reachable: true,
          status: {
            memberName,
            incarnation: 1,
            at: now.toISOString(),
            etcd: { state: 'ready' },
            alarms: [],
            self: { etcdId: `${index + 1}`, clusterId: 'c', isLearner: false, leader: '1', revision: 9 },
            view: {
              linearizable: true,
              clusterId: 'c',
              members: names.map((name, at) => ({
                etcdId: `${at + 1}`,
                name,
                peerUrls: [`https://10.0.0.${at}:2380`],
                isLearner: false,
                reachable: true,
              })),
            },
          },
        } as never,
      ]),
    ),
    disks: [former, disk(names[0]!), disk('mbusy0000', { state: 'attached' })],
  });
  const available = lost({
    status: { phase: 'available', conditions: [], since: ago(60) },
    remediation: undefined as never,
  });
  const { remediation: _none, ...unaware } = available;
  const well = { ...unaware, disks: { formerMembers: ['mformer00'] } };

  test('a disk stays unless the record says that its member has left', () => {
    expect(check(remove('mformer00'), unaware, serving(3))).toEqual(refused('does not say that it has left'));
  });

  test('the disk of a former member is removed once all members are healthy, not before', () => {
    expect(check(remove('mformer00'), well, serving(3))).toEqual({ allowed: true });
    expect(check(remove('mformer00'), well, serving(2))).toEqual(refused('2 of 3 members are healthy'));
    expect(
      check(remove('mformer00'), { ...lost(), disks: { formerMembers: ['mformer00'] } }, serving(3)),
    ).toEqual(refused('recovering'));
    const paused = { ...well, paused: { since: ago(60), by: 'somebody', reason: 'r' } };
    expect(check(remove('mformer00'), paused, serving(3))).toEqual(refused('paused'));
  });

  test('the disk of a replaced cluster is kept until its retention ends', () => {
    const keptFor = (seconds: number) => ({
      ...well,
      disks: { ...well.disks, kept: { mformer00: ago(-seconds) } },
    });
    expect(check(remove('mformer00'), keptFor(1), serving(3))).toEqual(refused('is kept until'));
    expect(check(remove('mformer00'), keptFor(0), serving(3))).toEqual({ allowed: true });
  });

  test('no disk is removed that belongs to a member, is in use or was never seen', () => {
    expect(check(remove(names[0]!), well, serving(3))).toEqual(refused('is the disk of maaaaaaaa'));
    expect(check(remove('mbusy0000'), well, serving(3))).toEqual(refused('is in use'));
    expect(check(remove('munknown0'), well, serving(3))).toEqual(refused('is not a disk of acme'));
    const { disks: _disks, ...unseen } = serving(3);
    expect(check(remove('mformer00'), well, unseen)).toEqual(
      refused("the tenant's disks have not been listed"),
    );
  });

  test('all disks of a deleted tenant are removed when nothing runs any more and the final backup is there', () => {
    const deleting: TenantRecord = { ...well, status: { phase: 'deleting', conditions: [], since: ago(60) } };
    const seen = { ...allStopped, disks: [disk(names[0]!)] };
    expect(check(remove(names[0]!), deleting, seen)).toEqual({ allowed: true });
    expect(check(remove(names[0]!), deleting, { ...seen, allTasks: false })).toEqual(
      refused('have not been listed'),
    );
    const running = { taskArn: 'task/9', lastStatus: 'RUNNING', desiredStatus: 'RUNNING' };
    const alive = { ...seen, tasks: { ...seen.tasks, 'task/9': running } };
    expect(check(remove(names[0]!), deleting, alive)).toEqual(refused('not confirmed STOPPED'));
  });

  test('nothing of a tenant is removed while its deletion still has to save it', () => {
    const unsaved: TenantRecord = { ...well, operation: { operationId: 'op', kind: 'delete' } };
    const seen = { ...allStopped, disks: [disk(names[0]!)] };
    expect(check(remove(names[0]!), unsaved, seen)).toEqual(refused('is the disk of'));
    expect(check({ kind: 'begin-removal' }, unsaved, seen)).toMatchObject({ allowed: false, rule: 'S7' });
  });

  test('the disks of a hibernated tenant are removed, because its last snapshot holds everything', () => {
    const source = { kind: 'backup' as const, key: 'k', sha256: 'f', bytes: 1, revision: 1, bumpRevision: 1 };
    const asleep: TenantRecord = {
      ...well,
      members: {},
      status: { phase: 'hibernated', conditions: [], since: ago(60), source },
    };
    const seen = { ...allStopped, tasks: {}, disks: [former] };
    expect(check(remove('mformer00'), asleep, seen)).toEqual({ allowed: true });
  });

  test('a disk whose tenant has no record is removed only after a recorded deletion, and never while it is in use', () => {
    const tombstone = { tenantId: 'acme', cell: 'cell-1', deletedAt: ago(600), nextCheckAt: ago(0) };
    expect(whyOrphanStays(former, [tombstone])).toBeUndefined();
    const withId = { ...former, ownerId: 'A' };
    expect(whyOrphanStays(withId, [{ ...tombstone, id: 'B' }])).toContain('no deletion is recorded');
    expect(whyOrphanStays(withId, [tombstone, { ...tombstone, id: 'A' }])).toBeUndefined();
    expect(whyOrphanStays(former, [])).toContain('no deletion is recorded');
    expect(whyOrphanStays({ ...former, createdAt: ago(599) }, [tombstone])).toContain(
      'no deletion is recorded',
    );
    expect(whyOrphanStays({ ...former, state: 'attached' }, [tombstone])).toContain('in use');
  });
});

test('a replaced cluster keeps the disk of a member that is on record as starting, because the record may be outdated', () => {
  const tenant = lost();
  const [voter] = Object.values(tenant.members);
  const starting = (name: string, more = {}) => ({ [name]: { ...voter, name, state: 'launching', ...more } });
  const members = {
    ...tenant.members,
    ...starting('mstarting'),
    ...starting('mnext0000', { forIncarnation: 2 }),
  };
  const { disks } = withClusterDisksKept(
    { ...tenant, spec: { ...tenant.spec, volume: 'ebs' }, members },
    now,
  );
  expect(Object.keys(disks.kept).sort()).toEqual([...names, 'mstarting'].sort());
});
