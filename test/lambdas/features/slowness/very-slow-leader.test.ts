import { expect, test } from 'vitest';
import { quorumView } from '../../../../lambdas/features/1-cluster/quorum/quorum-view.ts';
import { mitigateSlowness } from '../../../../lambdas/features/3-maintenance/repair/plan/slow.ts';
import { formed, nameOf, now } from '../../../fakes/sim/formed.ts';

/** The next step after the decision that the first of three members has to give up leadership. */
function nextStep(change) {
  const slowness = { demoted: { member: nameOf(0), at: now.toISOString(), term: 2 } };
  const { tenant, observation } = formed([{ zone: 'a' }, { zone: 'b' }, { zone: 'c' }], {
    tenant: { slowness },
  });
  const { nannies } = observation;
  change(
    Object.values(nannies).map(({ status }) => status),
    nannies,
  );
  return mitigateSlowness(tenant, observation, now, quorumView(tenant, observation, now))?.step;
}

// Real etcd shows both with syncs of 450 ms on the leader, because every linearizable read waits for them.
test.each([
  [
    'no member reads the member list in time',
    (statuses) => {
      for (const { view } of statuses) view.linearizable = false;
    },
  ],
  ['the leader fails its readiness check', ([leader]) => Object.assign(leader.etcd, { state: 'not-ready' })],
])('leadership leaves a slow leader although %s', (_name, change) => {
  expect(nextStep(change)).toEqual({ kind: 'move-leadership', from: nameOf(0), to: nameOf(1) });
});

test.each([
  ['a member that serves names another leader', ([, , { self }]) => Object.assign(self, { leader: 'a1' })],
  ['the leader has stepped down', ([{ self }]) => Object.assign(self, { leader: '0' })],
  ['a member belongs to another cluster', ([, , { self }]) => Object.assign(self, { clusterId: 'c2' })],
  [
    "the leader's nanny does not answer",
    (_statuses, nannies) => Object.assign(nannies, { [nameOf(0)]: { reachable: false, problem: 'timeout' } }),
  ],
])('leadership is not moved if %s', (_name, change) => {
  expect(nextStep(change)).toBeUndefined();
});
