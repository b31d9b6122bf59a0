import { describe, expect, test } from 'vitest';
import type { NannyStatus } from '../../../../contracts/wire/admin.ts';
import type { Observation } from '../../../../lambdas/engine/observe/observation.ts';
import type { Decision } from '../../../../lambdas/engine/step.ts';
import { planRemediate } from '../../../../lambdas/features/5-oversight/triage/plan/repair.ts';
import type { Handover } from '../../../../lambdas/model/record/handover.ts';
import type { Member } from '../../../../lambdas/model/record/member.ts';
import type { TenantRecord } from '../../../../lambdas/model/record/tenant.ts';
import { backingOff } from '../../../fakes/backing-off.ts';
import { newTenant } from '../../../fakes/sim/tenants.ts';

const now = new Date('2026-01-01T01:00:00Z');
const ago = (seconds: number): string => new Date(now.getTime() - seconds * 1000).toISOString();
const zones = ['us-east-1a', 'us-east-1b', 'us-east-1c'];
const names = ['maaaaaaaa', 'mbbbbbbbb', 'mcccccccc'];
const taskDefinitions = { ebs: 'e:1', ephemeral: 'x:1' };
const MiB = 2 ** 20;

const voter = (index: number, over: object = {}): Member => ({
  state: 'voting',
  name: names[index]!,
  zone: zones[index]!,
  requestedAt: ago(9000),
  taskArn: `task/${index}`,
  launchedAt: ago(9000),
  ip: `10.0.0.${index}`,
  joinedAt: ago(9000),
  etcdId: `${index + 1}`,
  ...over,
});
/** A member of the next incarnation that waits for its start. */
const next = (index: number): Member => ({
  state: 'joined',
  name: `mnext000${index}`,
  zone: zones[index]!,
  requestedAt: ago(50),
  taskArn: `task/next-${index}`,
  launchedAt: ago(50),
  ip: `10.0.1.${index}`,
  joinedAt: ago(5),
  forIncarnation: 2,
});
const sickFor = (seconds: number) => ({
  seen: { at: ago(seconds), healthy: false, isLeader: false, unhealthySince: ago(seconds) },
});
const members = (...some: Member[]) => Object.fromEntries(some.map((member) => [member.name, member]));
const tenant = (over: Partial<TenantRecord> = {}): TenantRecord => ({
  ...newTenant('acme', now, { ulid: () => 'op', clusterToken: () => 't' }).record,
  operation: undefined,
  dns: { serviceId: 'srv-acme' },
  status: { phase: 'degraded', conditions: [], since: ago(60), reason: 'r' },
  incarnation: {
    state: 'formed',
    number: 1,
    token: 't',
    clusterId: 'c',
    initialCluster: {},
    formedAt: ago(900),
  },
  members: members(voter(0), voter(1), voter(2)),
  remediation: { operationId: 'op', kind: 'remediate', since: ago(60), reason: 'r' },
  ...over,
});

interface Scene {
  readonly gone?: readonly number[];
  /** Their tasks were told to stop, and still run. */
  readonly stopping?: readonly number[];
  readonly cut?: readonly number[];
  /** ECS has listed all tasks of the tenant. */
  readonly listed?: boolean;
  readonly self?: object;
  readonly status?: Partial<NannyStatus>;
  readonly clusterIds?: readonly string[];
  /** Members with a DNS record. @default those that can be reached */
  readonly named?: readonly number[];
}
function look(scene: Scene = {}): Observation {
  const { gone = [], stopping = [], cut = [], self = {}, status = {}, clusterIds = [] } = scene;
  const reachable = (index: number) => !gone.includes(index) && !cut.includes(index);
  const list = names.map((name, index) => ({
    etcdId: `${index + 1}`,
    name,
    peerUrls: [`https://10.0.0.${index}:2380`],
    clientUrls: [],
    isLearner: false,
    reachable: reachable(index),
  }));
  const statusOf = (index: number) => ({
    memberName: names[index],
    incarnation: 1,
    etcd: { state: 'ready', restarts: 0 },
    alarms: [],
    self: {
      etcdId: `${index + 1}`,
      clusterId: clusterIds[index] ?? 'c',
      version: '3.6.18',
      revision: 5000,
      raftTerm: 2,
      raftIndex: 9,
      raftAppliedIndex: 9,
      leader: reachable(0) ? '1' : '3',
      isLearner: false,
      dbSize: MiB,
      dbSizeInUse: MiB,
      errors: [],
      ...self,
    },
    view: { clusterId: clusterIds[index] ?? 'c', linearizable: true, members: list },
    ...status,
  });
  return {
    names: names.filter((_, index) => scene.named?.includes(index) ?? reachable(index)),
    allTasks: scene.listed === true,
    tasks: Object.fromEntries(
      names.map((_, index) => {
        const lastStatus = gone.includes(index) ? 'STOPPED' : 'RUNNING';
        const desiredStatus = stopping.includes(index) ? 'STOPPED' : lastStatus;
        return [`task/${index}`, { taskArn: `task/${index}`, lastStatus, desiredStatus }];
      }),
    ),
    nannies: Object.fromEntries(
      names.map((name, index) => [
        name,
        reachable(index)
          ? { reachable: true, status: statusOf(index) as never }
          : { reachable: false, problem: 'timeout' },
      ]),
    ),
  };
}
/** They answer and form no quorum. */
const mute: Scene = {
  status: { etcd: { state: 'not-ready', restarts: 0 } as never, view: undefined as never },
};
const lost = () => ({ ...tenant().remediation!, quorumLostSince: ago(60) });
const recovering = (name: 'prepare' | 'verify', more: Partial<Handover> = {}): Partial<TenantRecord> => ({
  remediation: { ...lost(), kind: 'recover' },
  handover: {
    id: 'h',
    cause: 'recover',
    operationId: 'op',
    incarnation: 1,
    reason: 'r',
    stage: { name, since: ago(9) },
    ...more,
  },
});
/** The survivor's snapshot is in S3, and no other source is left. */
const saved = (revision: number, more: object = {}): Partial<TenantRecord> =>
  recovering('verify', {
    saved: [{ source: { ...savedAt(revision), ...more }, from: 'mcccccccc' }],
    listing: { at: ago(9), isFinal: true, disks: [], backups: { stopped: names } },
  });
const savedAt = (revision: number) => ({
  kind: 'survivor' as const,
  key: 'k',
  sha256: 'f',
  bytes: 1,
  revision,
  bumpRevision: 1,
});
const say = (decision: Decision): string => {
  if (decision.kind === 'wait') return `wait ${decision.name}`;
  if (decision.kind !== 'step') return decision.kind;
  const { step } = decision;
  if (step.kind === 'move-leadership') return `${step.kind} ${step.to}`;
  return 'member' in step ? `${step.kind} ${step.member}` : step.kind;
};
const full = { dbSize: 1950 * MiB, dbSizeInUse: 100 * MiB };
const off = { mode: 'off' as const };
/** A fourth member that is joining the cluster. */
const coming = (over: object = {}, ...others: Member[]): Partial<TenantRecord> => {
  const name = 'mdddddddd';
  const born = { name, zone: zones[1]!, requestedAt: ago(1) };
  const launched = 'state' in over ? {} : { state: 'launching', taskArn: 'task/3', launchedAt: ago(1) };
  const newcomer = { ...born, ...launched, ...over } as Member;
  return { members: members(voter(0), voter(1), voter(2), ...others, newcomer) };
};
const failing = {
  ...backingOff({ controller: 'remediate' as const, failures: 1, until: ago(-2), reason: 'no capacity' }),
};
const spec = (over: object) => ({ spec: { ...tenant().spec, ...over } });
const nospace = { alarms: [{ etcdId: '1', alarm: 'NOSPACE' as const }] };

describe("observed state, and the repair's next step", () => {
  test.each<[string, Partial<TenantRecord>, Scene, string]>([
    ['all is well, but the members have not been compared', {}, {}, 'compare-members'],
    [
      'all is well',
      {
        consistency: {
          agreed: { incarnation: 1, at: ago(9), members: ['maaaaaaaa', 'mbbbbbbbb', 'mcccccccc'] },
        },
      },
      {},
      'end-remediation',
    ],
    ['split brain', {}, { clusterIds: ['c', 'd', 'c'] }, 'blocked'],
    ['paused', { paused: { since: ago(9), by: 'me', reason: 'r' } }, { gone: [0] }, 'wait paused'],
    [
      'a task has stopped: its DNS record is removed',
      {},
      { gone: [1], named: [0, 1, 2] },
      'deregister-names',
    ],
    ['a task has stopped: a new member is requested first', {}, { gone: [1] }, 'request-members'],
    [
      'a new member is requested: its task is launched',
      coming({ state: 'requested' }),
      { gone: [1] },
      'launch-members',
    ],
    ['a new task is being launched: the dead member is noted', coming(), { gone: [1] }, 'note-sick'],
    ['a launch has failed: the dead member is still noted', failing, { gone: [1] }, 'note-sick'],
    [
      'the task of the leader has stopped, and no new leader is elected yet: a new member is requested',
      {},
      { gone: [0], ...mute },
      'request-members',
    ],
    [
      'a new member is coming for a dead one: the dead one is removed',
      coming({}, voter(1, sickFor(1))),
      { gone: [1] },
      'remove-member mbbbbbbbb',
    ],
    [
      'a member has been unreachable for 5 s: the repair waits',
      { members: members(voter(0), voter(1, sickFor(5)), voter(2)) },
      { cut: [1] },
      'wait wait-for-member',
    ],
    [
      'a member has been unreachable for 25 s: it is removed',
      { members: members(voter(0), voter(1, sickFor(25)), voter(2)) },
      { cut: [1] },
      'remove-member mbbbbbbbb',
    ],
    [
      'etcd lists an unknown member: the repair first looks for a task of the tenant with its address',
      { members: members(voter(0), voter(1)) },
      { gone: [2] },
      'wait wait-for-tasks',
    ],
    ['quorum is lost', {}, { gone: [0, 1] }, 'note-quorum'],
    ['lost members answer again: the end of the loss is noted', { remediation: lost() }, mute, 'note-quorum'],
    [
      'lost members answer again: the recovery waits, and the loss has to be confirmed again',
      recovering('prepare'),
      mute,
      'note-quorum',
    ],
    [
      'the survivor is saved: it keeps running until the new tasks are up',
      saved(5000),
      { ...mute, gone: [0, 1], listed: true },
      'request-next',
    ],
    [
      'the survivor is saved, and may lack writes: a worker gives its leases new IDs',
      { ...saved(5000), members: members(voter(0), voter(1), voter(2), ...[0, 1, 2].map(next)) },
      { ...mute, gone: [0, 1], listed: true },
      'order-work',
    ],
    [
      'the leases have new IDs and the new tasks have joined: the new cluster starts',
      {
        ...saved(5000, { reissuedLeases: 1 }),
        members: members(voter(0), voter(1), voter(2), ...[0, 1, 2].map(next)),
      },
      { ...mute, gone: [0, 1], listed: true },
      'advance-handover',
    ],
    [
      'a member that answers has more than was saved: it is saved again (S6)',
      { ...saved(1), members: members(voter(0), voter(1), voter(2), ...[0, 1, 2].map(next)) },
      { ...mute, gone: [0, 1], listed: true },
      'save-member mcccccccc',
    ],
    [
      'quorum is back before any task was told to stop: the recovery is undone',
      saved(5000),
      {},
      'advance-handover',
    ],
    [
      'quorum is back among members that are stopping: they are sealed',
      recovering('verify', { isIrreversible: true, stage: { name: 'seal', since: ago(9) } }),
      { stopping: [0, 1], listed: true },
      'seal',
    ],
    [
      'only one member is stopping, and the others have quorum: the end of the loss is noted',
      { remediation: lost() },
      { stopping: [0] },
      'note-quorum',
    ],
    ['the database is nearly full: its history is compacted', {}, { self: full }, 'compact'],
    [
      'the database is nearly full, and clients compact it: it is only defragmented',
      spec({ autoCompaction: off }),
      { self: full },
      'begin-defragment mbbbbbbbb',
    ],
    [
      'NOSPACE, and clients compact the database: it is compacted all the same',
      spec({ autoCompaction: off }),
      { self: full, status: nospace },
      'compact',
    ],
    [
      'the history is compacted and the followers are defragmented: leadership moves away from the leader',
      withSpace(['mbbbbbbbb', 'mcccccccc']),
      { self: full },
      'move-leadership mbbbbbbbb',
    ],
    [
      'the older history has freed too little: the rest is compacted',
      withSpace(names, 1000),
      { self: { ...full, dbSizeInUse: 1940 * MiB } },
      'compact',
    ],
    [
      'NOSPACE follows the compaction of all history: the history since then is compacted too',
      withSpace(names),
      { self: { ...full, dbSizeInUse: 1940 * MiB }, status: nospace },
      'compact',
    ],
    [
      'everything is defragmented, and the database is still full: the quota is raised',
      withSpace(names),
      { self: { ...full, dbSizeInUse: 1940 * MiB } },
      'raise-quota',
    ],
    [
      'the database is full, and its disk has no space for a larger quota: the repair ends',
      { ...withSpace(names), ...spec({ storageGiB: 5 }) },
      { self: { ...full, dbSizeInUse: 1940 * MiB } },
      'end-remediation',
    ],
    [
      'the database is full, and the growth of its quota is off: the repair ends',
      { ...withSpace(names), ...spec({ autoQuotaMiB: 0 }) },
      { self: { ...full, dbSizeInUse: 1940 * MiB } },
      'end-remediation',
    ],
    [
      'there is space again, and NOSPACE is still on: the alarm is disarmed',
      withSpace(names),
      { status: nospace },
      'disarm',
    ],
    [
      'the leader is to be replaced: leadership moves to a follower',
      { membership: { replaceRequests: { maaaaaaaa: 'slow' } } },
      {},
      'move-leadership mbbbbbbbb',
    ],
    [
      'the leader and a follower are to be replaced: leadership moves to the third member',
      { membership: { replaceRequests: { maaaaaaaa: 'slow', mbbbbbbbb: 'asked' } } },
      {},
      'move-leadership mcccccccc',
    ],
    [
      'all members are to be replaced: leadership stays where it is, and a new member is requested',
      { membership: { replaceRequests: { maaaaaaaa: 'slow', mbbbbbbbb: 'asked', mcccccccc: 'asked' } } },
      {},
      'request-members',
    ],
    [
      'a follower is to be replaced: a new member is requested',
      { membership: { replaceRequests: { mbbbbbbbb: 'slow' } } },
      {},
      'request-members',
    ],
  ])('%s', (_name, over, scene, expected) => {
    expect(say(planRemediate(tenant(over), look(scene), now, { zones, taskDefinitions }))).toBe(expected);
  });
});

function withSpace(defragmented: string[], kept = 0): Partial<TenantRecord> {
  const { remediation } = tenant();
  return { remediation: { ...remediation!, space: { kept, defragmented } } };
}
