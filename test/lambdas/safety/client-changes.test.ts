import { expect, test } from 'vitest';
import type { MemberSeen } from '../../../contracts/wire/admin.ts';
import type { Observation } from '../../../lambdas/engine/observe/observation.ts';
import type { TaskView } from '../../../lambdas/model/task.ts';
import { checkStep } from '../../../lambdas/safety/check-step.ts';
import { formed, now, type Voter, zones } from '../../fakes/sim/formed.ts';

const [a, b, c]: [Voter, Voter, Voter] = [{ zone: 'a' }, { zone: 'b' }, { zone: 'c' }];
const dead = (voter: Voter): Voter => ({ ...voter, is: 'dead' });

interface Scene {
  readonly isLearner?: boolean;
  /** A task of the tenant that is not on record. */
  readonly task?: Partial<TaskView>;
  readonly unlisted?: boolean;
  /** A nanny on record says that its etcd is the unknown member. */
  readonly ours?: boolean;
}

/** etcd lists one more member, which is not on record. */
function withUnknownMember(
  seen: Observation,
  { isLearner = false, task, unlisted, ours }: Scene,
): Observation {
  const entry = {
    etcdId: 'f1',
    name: '',
    peerUrls: ['https://10.9.9.9:2380'],
    clientUrls: [],
    isLearner,
    reachable: false,
  };
  const nannies = Object.entries(seen.nannies).map(([name, nanny], index) => {
    if (!nanny.reachable || nanny.status.view === undefined) return [name, nanny] as const;
    const { view, self } = nanny.status;
    const status = {
      ...nanny.status,
      view: { ...view, members: [...view.members, entry] },
      ...(ours && index === 1 && { self: { ...self!, etcdId: 'f1' } }),
    };
    return [name, { reachable: true as const, status }] as const;
  });
  const known = Object.values(seen.tasks).map((each, index) => ({
    ...each,
    privateIp: `10.0.0.${index + 1}`,
  }));
  const other = { taskArn: 'task/x', lastStatus: 'RUNNING', desiredStatus: 'RUNNING', ...task };
  return {
    ...seen,
    allTasks: !unlisted,
    tasks: Object.fromEntries([...known, ...(task ? [other] : [])].map((each) => [each.taskArn, each])),
    nannies: Object.fromEntries(nannies),
  };
}

test.each<[string, Voter[], Scene, string | undefined]>([
  ['allowed for a voter while all others are healthy', [a, b, c], {}, undefined],
  ['allowed for a voter if the only member is a quorum without it', [a], {}, undefined],
  ['allowed for a learner', [a, b, c], { isLearner: true }, undefined],
  [
    'allowed for a learner while one of three voters is dead',
    [a, b, dead(c)],
    { isLearner: true },
    undefined,
  ],
  ['refused for a voter while two of three others are dead', [a, dead(b), dead(c)], {}, 'S1'],
  ['refused while the tasks of the tenant have not been listed', [a, b, c], { unlisted: true }, 'S2'],
  [
    'refused while a task of the tenant runs at its address',
    [a, b, c],
    { task: { privateIp: '10.9.9.9' } },
    'S2',
  ],
  [
    'allowed if the task of the tenant at its address has stopped',
    [a, b, c],
    { task: { privateIp: '10.9.9.9', lastStatus: 'STOPPED' } },
    undefined,
  ],
  ['refused while a task of the tenant has no address yet', [a, b, c], { task: {} }, 'S2'],
  ['refused if a nanny of the tenant runs it', [a, b, c], { ours: true }, 'S2'],
])('removing an unknown member from etcd is %s', (_name, voters, scene, rule) => {
  const { tenant, observation: seen } = formed(voters);
  const observation = withUnknownMember(seen, scene);
  const step = { kind: 'remove-stranger', etcdId: 'f1', reason: 'r' } as const;
  const verdict = checkStep({ step, tenant, observation, now, zones });
  expect(verdict.allowed ? undefined : `${verdict.rule}`).toBe(rule);
});

/** The only member's etcd was restarted. It accepts no requests and lists the unknown member. */
function restarted(scene: Scene, change: Partial<MemberSeen> = {}) {
  const { tenant, observation } = formed([a]);
  const seen = withUnknownMember(observation, scene);
  const nannies = Object.entries(seen.nannies).map(([name, nanny]) => {
    if (!nanny.reachable) return [name, nanny] as const;
    const { self: _self, ...status } = nanny.status;
    const members = status.view!.members.map((each) =>
      each.etcdId === 'f1' ? { ...each, ...change } : each,
    );
    const view = { ...status.view!, linearizable: false, members };
    return [name, { reachable: true as const, status: { ...status, view } }] as const;
  });
  const remediation = {
    operationId: '01R',
    kind: 'remediate' as const,
    since: now.toISOString(),
    reason: 'r',
    quorumLostSince: new Date(now.getTime() - 6_000).toISOString(),
  };
  return {
    tenant: { ...tenant, remediation },
    observation: { ...seen, nannies: Object.fromEntries(nannies) },
  };
}

test.each<[string, ReturnType<typeof restarted>, readonly string[], string | undefined]>([
  ['allowed for a voter that a client has added', restarted({}), ['f1'], undefined],
  ['refused for another voter than etcd lists', restarted({}), ['f2'], 'S5'],
  [
    'refused while a task of the tenant runs at its address',
    restarted({ task: { privateIp: '10.9.9.9' } }),
    ['f1'],
    'S5',
  ],
  ['refused while the tasks of the tenant have not been listed', restarted({ unlisted: true }), ['f1'], 'S5'],
  ['refused for a voter that has started once', restarted({}, { name: 'spare' }), ['f1'], 'S5'],
  ['refused for a learner, which costs no quorum', restarted({ isLearner: true }), ['f1'], 'S5'],
])(
  'letting the only member forget a voter that no record knows is %s',
  (_name, { tenant, observation }, forget, rule) => {
    const member = Object.keys(tenant.members)[0]!;
    const step = { kind: 'go-alone', member, forget, reason: 'r' } as const;
    const verdict = checkStep({ step, tenant, observation, now, zones });
    expect(verdict.allowed ? undefined : verdict.rule).toBe(rule);
  },
);

test.each([
  ['its quorum was lost a moment ago', [a], now],
  ['its etcd answers', [a], undefined],
  ['it is one of three', [a, b, c], undefined],
])('a member forgets no other while %s', (_name, voters, since) => {
  const { tenant, observation } = since ? restarted({}) : formed(voters);
  const remediation = tenant.remediation && { ...tenant.remediation, quorumLostSince: now.toISOString() };
  const step = {
    kind: 'go-alone',
    member: Object.keys(tenant.members)[0]!,
    forget: ['f1'],
    reason: 'r',
  } as const;
  const asked = { ...tenant, ...(remediation && { remediation }) };
  expect(checkStep({ step, tenant: asked, observation, now, zones })).toMatchObject({ rule: 'S5' });
});

test('a recorded member is never removed as an unknown member', () => {
  const { tenant, observation } = formed([a, b, c]);
  const step = { kind: 'remove-stranger', etcdId: 'a1', reason: 'r' } as const;
  const verdict = checkStep({ step, tenant, observation: { ...observation, allTasks: true }, now, zones });
  expect(verdict).toMatchObject({ allowed: false, rule: 'S2' });
});
