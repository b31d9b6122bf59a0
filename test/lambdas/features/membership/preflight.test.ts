import { expect, test } from 'vitest';
import { preflight, quorumView } from '../../../../lambdas/features/3-maintenance/membership/plan/index.ts';
import { formed, nameOf, now } from '../../../fakes/sim/formed.ts';

/** What an operation does about a follower that is not healthy, if no report has put that on record. */
function decision(state, lateSeconds) {
  const { tenant, observation } = formed([{ zone: 'a' }, { zone: 'b' }, { zone: 'c' }]);
  const { status } = observation.nannies[nameOf(1)];
  status.etcd.state = state;
  if (lateSeconds !== undefined) status.probes = { recent: { read: { seconds: 10, lateSeconds } } };
  const decided = preflight(tenant, observation, now, quorumView(tenant, observation, now));
  return decided.step?.kind ?? decided.name;
}

test('an operation waits for a member that has failed one readiness check', () => {
  expect(decision('not-ready', 1)).toBe('wait-for-voters');
});

test.each([
  ['its checks have failed for 5 s', 'not-ready', 5],
  ['its nanny is too old to say for how long its checks have failed', 'not-ready', undefined],
  ['its etcd has exited', 'backing-off', 1],
])('an operation begins a repair for a member if %s', (_name, state, lateSeconds) => {
  expect(decision(state, lateSeconds)).toBe('begin-remediation');
});
