import { expect, test } from 'vitest';
import { withAgreement } from '../../../../lambdas/features/1-cluster/consistency/changes.ts';
import { sourceOf } from '../../../../lambdas/features/2-records/backup/plan/full.ts';
import {
  chooseSuccessor,
  quorumView,
} from '../../../../lambdas/features/3-maintenance/membership/plan/index.ts';
import { formed } from '../../../fakes/sim/formed.ts';

test.each([
  ['as the leader', (tenant, seen, view) => chooseSuccessor(tenant, seen, view, view.leader.name)],
  ['for a snapshot', sourceOf],
])('a member that has started unchecked is not chosen %s until it has been compared', (_role, choose) => {
  const { tenant, observation } = formed([{ zone: 'a' }, { zone: 'b' }, { zone: 'c' }]);
  const now = new Date(tenant.incarnation.formedAt);
  const chosenIn = (record) => choose(record, observation, quorumView(record, observation, now)).name;
  const usual = chosenIn(tenant);
  observation.nannies[usual].status.etcd.uncheckedStart = now.toISOString();
  expect(chosenIn(tenant)).not.toBe(usual);
  expect(chosenIn(withAgreement(tenant, Object.keys(tenant.members), observation, now))).toBe(usual);
});
