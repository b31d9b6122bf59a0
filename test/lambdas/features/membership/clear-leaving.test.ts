import { expect, test } from 'vitest';
import {
  clearLeaving,
  quorumView,
} from '../../../../lambdas/features/3-maintenance/membership/plan/index.ts';
import { leaving, withMembers } from '../../../../lambdas/model/members.ts';
import { formed, nameOf, now, type Voter } from '../../../fakes/sim/formed.ts';

const voters: Voter[] = [{ zone: 'a' }, { zone: 'b' }, { zone: 'c' }];
const gone = nameOf(3);

/** The next step when a fourth member, whose task has stopped, was given up in `state` this many seconds ago. */
function next(state: 'joined' | 'launching', secondsAfter: number, listed = false) {
  const { tenant, observation } = formed([...voters, { zone: 'a', state, is: 'dead' }]);
  const left = withMembers(tenant, [leaving(tenant.members[gone]!, 'it stopped', now.toISOString())]);
  const later = new Date(now.getTime() + secondsAfter * 1_000);
  const view = quorumView(left, observation, later);
  const entry = {
    etcdId: 'e4',
    name: '',
    peerUrls: ['https://10.0.0.4:2380'],
    clientUrls: [],
    isLearner: true,
    reachable: false,
  };
  const seen = listed ? { ...view, listed: [...view.listed!, entry] } : view;
  return clearLeaving(left, observation, later, seen);
}

test('a member is not forgotten while etcd may still apply an unanswered request to add it', () => {
  expect(next('joined', 1)).toMatchObject({ kind: 'wait', name: 'wait-for-member-list' });
  expect(next('joined', 1, true)).toMatchObject({ step: { kind: 'remove-member', member: gone } });
  expect(next('joined', 11)).toMatchObject({ step: { kind: 'forget-members', members: [gone] } });
});

test('a member that etcd was never asked to add is forgotten at once', () => {
  expect(next('launching', 1)).toMatchObject({ step: { kind: 'forget-members', members: [gone] } });
});
