import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { RepairStep } from '../../../../engine/step-sets.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { hangs } from '../../../1-cluster/quorum/health-problem.ts';
import type { QuorumView } from '../../../1-cluster/quorum/quorum-view.ts';

/**
 * Restarts a voter whose etcd hangs, in a cluster without a quorum. A restart on the same disk loses nothing, so it is
 * tried once for each member before that member is given up. It does not wait until a majority counts as lost: the other
 * missing vote may be that of a member that is being defragmented, which does not count as lost for many minutes.
 */
export function restartHung(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
): Decision<RepairStep> | undefined {
  if (view.holds) return undefined;
  const member = Object.keys(tenant.members).find(
    (name) => tenant.remediation?.restarted?.[name] === undefined && hangs(tenant, name, observation, now),
  );
  return member === undefined ? undefined : step({ kind: 'restart-etcd', member });
}
