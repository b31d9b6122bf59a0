import { describe, expect, test } from 'vitest';
import type { Pin } from '../../../contracts/api/restore/pin.ts';
import type { Observation } from '../../../lambdas/engine/observe/observation.ts';
import type { Step } from '../../../lambdas/engine/step.ts';
import type { KeptDisk } from '../../../lambdas/model/disk.ts';
import type { Handover, Stage } from '../../../lambdas/model/record/handover.ts';
import type { Member } from '../../../lambdas/model/record/member.ts';
import type { TenantRecord } from '../../../lambdas/model/record/tenant.ts';
import { checkStep } from '../../../lambdas/safety/check-step.ts';
import { ago, lostQuorum, names, now, zones } from './lost-quorum.ts';

const key = 'cell-1/acme/1/full/op-mcccccccc.snap';
const source = { kind: 'survivor' as const, key, sha256: 'f', bytes: 1, revision: 9, bumpRevision: 1 };
const saved = { source, from: 'mcccccccc', log: { term: 2, index: 9 } };
const since = ago(10);
const spec = { ...lostQuorum({}).spec, volume: 'ebs' as const };

const tenant = (name: Stage['name'], more: Partial<Handover> = {}, over: Partial<TenantRecord> = {}) => {
  const stage = { name, since, ...(name === 'start' && !more.seed && { source }) } as Stage;
  const handover = {
    id: 'h',
    cause: 'recover' as const,
    operationId: 'op',
    incarnation: 1,
    reason: 'r',
    stage,
  };
  return lostQuorum(
    {},
    { spec, handover: { ...handover, ...(name === 'start' && { isIrreversible: true }), ...more }, ...over },
  );
};

const self = (raftIndex: number) => ({
  etcdId: '3',
  revision: raftIndex,
  clusterId: 'c',
  raftTerm: 2,
  raftIndex,
  raftAppliedIndex: raftIndex,
  isLearner: false,
});
const seen = (stopped: number[], alive: Record<string, number>): Observation => ({
  names: [],
  allTasks: true,
  logs: Object.fromEntries(Object.entries(alive).map(([name, index]) => [name, { term: 2, index }])),
  tasks: Object.fromEntries(
    names.map((_, index) => {
      const status = stopped.includes(index) ? 'STOPPED' : 'RUNNING';
      return [`task/${index}`, { taskArn: `task/${index}`, lastStatus: status, desiredStatus: status }];
    }),
  ),
  nannies: Object.fromEntries(
    Object.entries(alive).map(([name, index]) => [
      name,
      {
        reachable: true,
        status: { incarnation: 1, etcd: { state: 'not-ready' }, alarms: [], self: self(index) } as never,
      },
    ]),
  ),
});
const twoDead = seen([0, 1], { mcccccccc: 9 });
const check = (step: Step, record: TenantRecord, observation: Observation): string | undefined => {
  const verdict = checkStep({ step, tenant: record, observation, now, zones });
  return verdict.allowed ? undefined : verdict.rule;
};
const begin: Step = { kind: 'begin-handover', cause: 'recover', reason: 'r' };
const to = (name: Stage['name'], more: object = {}): Step => ({
  kind: 'advance-handover',
  to: name,
  message: 'm',
  ...more,
});
const start = to('start', { saved, isIrreversible: true });
const fence: Step = { kind: 'stop-tasks', taskArns: ['task/2'], reason: 'r' };
const anew: Step = { kind: 'new-incarnation', incarnation: 1, source };
const unseal = (id: string): Step => ({ kind: 'unseal', seals: [{ member: 'mcccccccc', id }] });
const listed = (found?: KeptDisk['found'], isFinal = true): Partial<Handover> => ({
  listing: {
    ...{ at: since, isFinal, backups: { stopped: names } },
    disks: names.slice(0, 2).map((member, index) => ({
      member,
      zone: 'z',
      volumeId: member,
      ...(index === 0 && found && { found }),
    })),
  },
});
const compared = listed({ kind: 'behind', log: saved.log });
const skipping = (revision: number) => ({
  ...listed(),
  accepted: { risks: ['disk maaaaaaaa', 'disk mbbbbbbbb'], revision },
});
const next = zones.map(
  (zone, index): Member => ({
    state: 'joined',
    name: `mnext000${index}`,
    zone,
    requestedAt: ago(50),
    taskArn: `task/next-${index}`,
    launchedAt: ago(50),
    ip: `10.0.1.${index}`,
    joinedAt: ago(5),
    forIncarnation: 2,
  }),
);
/** The tasks of the next incarnation have joined. */
const ready = (more: Partial<Handover>, name: Stage['name'] = 'verify') =>
  tenant(name, more, {
    members: { ...lostQuorum({}).members, ...Object.fromEntries(next.map((each) => [each.name, each])) },
  });
const seed = { member: 'mcccccccc', revision: 9, bumpRevision: 1, token: 'u', clusterId: 'd', etcdId: '9' };
const seeded = tenant('start', { seed });
const byPolicy = { spec: { ...spec, recovery: 'approve' as const } };
const allStopped = seen([0, 1, 2], {});
const oneDead = seen([0], { mcccccccc: 9, mbbbbbbbb: 9 });
const adopt: Step = { kind: 'adopt-seed', incarnation: 1 };
const withUnknown = (observation: Observation): Observation => ({
  ...observation,
  tasks: {
    ...observation.tasks,
    'task/9': { taskArn: 'task/9', memberName: 'mzzzzzzzz', lastStatus: 'RUNNING', desiredStatus: 'RUNNING' },
  },
});

describe('S5 and S6', () => {
  test.each<[string, Step, TenantRecord, Observation, string | undefined]>([
    ['a recovery begins when a majority is gone', begin, lostQuorum({}), twoDead, undefined],
    [
      'none begins before the quorum has been lost for long enough',
      begin,
      lostQuorum({ quorumLostSince: ago(2) }),
      twoDead,
      'S5',
    ],
    ['none begins while a majority is there', begin, lostQuorum({}), oneDead, 'S5'],
    [
      'no hibernation begins without a request',
      { ...begin, cause: 'hibernate' },
      lostQuorum({}),
      oneDead,
      'S5',
    ],
    [
      'no member is sealed outside the stage for it',
      { kind: 'seal', members: names },
      tenant('prepare'),
      twoDead,
      'S5',
    ],
    [
      'a recovery does not go on after a majority has come back',
      to('seal'),
      tenant('prepare'),
      oneDead,
      'S5',
    ],
    [
      'it does not go on before an approval that the policy requires',
      to('verify'),
      tenant('prepare', {}, byPolicy),
      twoDead,
      'S5',
    ],
    [
      'it goes on once that is given',
      to('verify'),
      tenant('prepare', { accepted: { risks: ['policy'] } }, byPolicy),
      twoDead,
      undefined,
    ],
    ['no task is stopped while the handover can be undone', fence, ready(compared), twoDead, 'S1'],
    [
      'a source is accepted when the unread members are no quorum',
      start,
      ready(compared),
      twoDead,
      undefined,
    ],
    [
      'the log of an earlier cluster proves nothing',
      start,
      ready({
        ...compared,
        saved: [
          { ...saved, from: 'mzzzzzzzz' },
          { ...saved, source: { ...source, revision: 1_000_000_009 } },
        ],
      }),
      twoDead,
      'S6',
    ],
    ['no source is accepted without the stage verify', start, ready(compared, 'seal'), twoDead, 'S5'],
    ['none is accepted before the new tasks have joined', start, tenant('verify', compared), twoDead, 'S5'],
    ['none is accepted while the old members can form a quorum', start, ready(compared), oneDead, 'S5'],
    ['none is accepted before the disks are listed', start, ready({}), twoDead, 'S6'],
    ['none is accepted while disks that may hold more are unread', start, ready(listed()), twoDead, 'S6'],
    [
      'a disk that was read before the seal proves nothing',
      start,
      ready(listed({ kind: 'behind', log: saved.log }, false)),
      twoDead,
      'S6',
    ],
    [
      'none is accepted if a disk holds more',
      start,
      ready(listed({ kind: 'usable', revision: 12, replayed: 0, log: { term: 2, index: 12 } })),
      twoDead,
      'S6',
    ],
    [
      'none is accepted while a member that answers has more',
      start,
      ready(compared),
      seen([0, 1], { mcccccccc: 10 }),
      'S6',
    ],
    [
      'none is accepted if a backup reaches further',
      start,
      ready({
        listing: {
          ...listed().listing!,
          disks: [],
          backups: { stopped: names, pin: { expectedRevision: 10 } as Pin },
        },
      }),
      twoDead,
      'S6',
    ],
    [
      'unread disks are given up with an approval of that loss',
      start,
      ready(skipping(9)),
      twoDead,
      undefined,
    ],
    ['an approval of a smaller loss is not enough', start, ready(skipping(10)), twoDead, 'S6'],
    [
      'the successor of a failed source has to reach its revision',
      start,
      ready({ bound: 10 }),
      allStopped,
      'S6',
    ],
    ['old members are stopped in the stage start', fence, tenant('start'), twoDead, undefined],
    [
      'none is stopped while one runs that the record does not know',
      fence,
      tenant('start'),
      withUnknown(twoDead),
      'S5',
    ],
    ['the survivor that holds the seed is not stopped', fence, seeded, twoDead, 'S5'],
    ['a seed is adopted when the other members have stopped', adopt, seeded, twoDead, undefined],
    ['no seed is adopted before it is verified', adopt, tenant('verify', { seed }), twoDead, 'S5'],
    [
      'no seed is adopted while a member runs that the record does not know',
      adopt,
      seeded,
      withUnknown(twoDead),
      'S5',
    ],
    [
      'no new incarnation begins before all tasks are listed',
      anew,
      tenant('start'),
      { ...allStopped, allTasks: false },
      'S5',
    ],
    ['no new incarnation begins while an old task runs', anew, tenant('start'), twoDead, 'S5'],
    [
      'no new incarnation begins from anything but the verified source',
      { ...anew, source: { ...source, key: 'other' } },
      tenant('start'),
      allStopped,
      'S5',
    ],
    ['a new incarnation begins when all old tasks are STOPPED', anew, tenant('start'), allStopped, undefined],
    [
      'a handover that has stopped tasks is not undone',
      to('undo'),
      tenant('verify', { isIrreversible: true }),
      oneDead,
      'S5',
    ],
    ['no seal is lifted during a handover', unseal('h'), tenant('verify'), twoDead, 'S5'],
    [
      'a seal is lifted when its handover is undone',
      unseal('h'),
      tenant('undo'),
      withUnknown(twoDead),
      undefined,
    ],
    [
      'a seal that the record does not know stays while another cluster may run',
      unseal('x'),
      lostQuorum({}),
      withUnknown(twoDead),
      'S5',
    ],
  ])('%s', (_name, step, record, observation, rule) => {
    expect(check(step, record, observation)).toBe(rule);
  });
});
