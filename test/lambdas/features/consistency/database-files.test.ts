import { expect, test } from 'vitest';
import { withAgreement, withNewDispute } from '../../../../lambdas/features/1-cluster/consistency/changes.ts';
import { isIndependent } from '../../../../lambdas/features/1-cluster/consistency/lineage.ts';
import { withConsistencySeen } from '../../../../lambdas/features/1-cluster/consistency/observe.ts';
import { formed } from '../../../fakes/sim/formed.ts';

/** A cluster whose first founding member has been seen to serve with this database file. */
function clusterWith(databaseFile) {
  const { tenant, observation } = formed([{ zone: 'a' }, { zone: 'b' }, { zone: 'c' }]);
  tenant.incarnation.initialCluster = Object.fromEntries(
    Object.keys(tenant.members).map((each) => [each, '']),
  );
  const now = new Date(tenant.incarnation.formedAt);
  const [name] = Object.keys(tenant.members);
  const { status } = observation.nannies[name];
  const cluster = {
    tenant,
    see(change) {
      Object.assign(status, change);
      cluster.tenant = withConsistencySeen(cluster.tenant, observation, now);
      return isIndependent(cluster.tenant, name);
    },
    compare() {
      cluster.tenant = withAgreement(cluster.tenant, Object.keys(tenant.members), observation, now);
    },
    openDispute() {
      cluster.tenant = withNewDispute(cluster.tenant, 'the data differs', 1, now);
    },
  };
  cluster.see({ databaseFile });
  return cluster;
}

test.each([
  ['its own file is independent again', 'first', 'first', true],
  ['another file may be a copy', 'first', 'second', false],
  ['a nanny that reports no file may be a copy', undefined, undefined, false],
])('a member that returns from a restart with %s', (_what, before, after, isSecondOpinion) => {
  const cluster = clusterWith(before);
  expect(cluster.see({ maintenance: 'restart' })).toBe(false);
  expect(cluster.see({ maintenance: undefined, databaseFile: after })).toBe(isSecondOpinion);
});

test('a member that gets another file while it serves is a copy until the next comparison', () => {
  const cluster = clusterWith('first');
  expect(cluster.see({ databaseFile: 'second' })).toBe(false);
  cluster.compare();
  expect(cluster.see({})).toBe(true);
  expect(cluster.see({ databaseFile: 'third' })).toBe(false);
});

test('a member that gets another file during a dispute is no second opinion', () => {
  const cluster = clusterWith('first');
  cluster.openDispute();
  expect(cluster.see({})).toBe(true);
  expect(cluster.see({ databaseFile: 'second' })).toBe(false);
});
