import { expect, test } from 'vitest';
import type { Observation } from '../../../../lambdas/engine/observe/observation.ts';
import { quorumLoss } from '../../../../lambdas/features/1-cluster/quorum/health-problem.ts';
import { seenOf } from '../../../../lambdas/features/1-cluster/quorum/member-health.ts';
import { formed, nameOf, now, type Voter } from '../../../fakes/sim/formed.ts';

/** Two voters and a learner whose etcd has received no log, so that its peer port lists its `--initial-cluster`. */
function withNewLearner(second: Voter['is']) {
  const { tenant, observation } = formed(
    [{ zone: 'a' }, { zone: 'b', is: second }, { zone: 'c', state: 'learner', is: 'starting' }],
    { leader: undefined },
  );
  const [first, learner] = [0, 2].map((index) => observation.nannies[nameOf(index)].status);
  const view = { ...first.view, linearizable: false };
  const members = view.members.map((entry) => ({
    ...entry,
    isLearner: false,
    reachable: false,
    clientUrls: [],
  }));
  const nannies: Observation['nannies'] = {
    ...observation.nannies,
    [nameOf(0)]: { reachable: true, status: { ...first, view } },
    [nameOf(2)]: { reachable: true, status: { ...learner, view: { ...view, members } } },
  };
  return { tenant, observation: { ...observation, nannies } };
}

test('a learner that has received no log does not count as a voter, although it lists itself as one', () => {
  const { tenant, observation } = withNewLearner('dead');
  expect(quorumLoss(tenant, observation, now)).toMatchObject({ certain: true, lost: [{ name: nameOf(1) }] });
});

test('a learner that has received no log is no witness that another member is unreachable', () => {
  const { tenant, observation } = withNewLearner('unsure');
  expect(seenOf(tenant.members[nameOf(1)], observation, now)).toBeUndefined();
});
