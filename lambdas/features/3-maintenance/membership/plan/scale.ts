import { minorOf } from '../../../../../contracts/etcd/versions.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import type { Decision } from '../../../../engine/step.ts';
import type { MembershipStep } from '../../../../engine/step-sets.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { beginOperation, endOperation, waitForWindow } from '../../../1-cluster/operations/plan.ts';
import { dataBytesOf, quotaTooSmall } from '../../../1-cluster/space/observe.ts';
import { versionOf } from '../../../1-cluster/versions/version-rules.ts';
import type { MembershipContext } from './choose.ts';
import { converge, finishChange, isConverged, preflight, quorumView, waitLong } from './index.ts';

/**
 * Plans a change of the number of members (1, 3 or 5), their size, storage or quota, or the replacement of one member.
 * No member is changed in place: a new member joins, and then the old one leaves (a surge).
 */
export function planScale(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  context: MembershipContext,
): Decision<MembershipStep> {
  const finishing = finishChange(tenant, observation, now, context);
  if (finishing) return finishing;
  if (isConverged(tenant, observation, now, context)) return endOperation(tenant);
  const view = quorumView(tenant, observation, now);
  const onOtherMinor = view.voters.find((voter) => {
    const version = versionOf(voter);
    return version !== undefined && minorOf(version) !== minorOf(tenant.spec.version);
  });
  if (onOtherMinor) {
    const reason = `${onOtherMinor.name} runs etcd ${versionOf(onOtherMinor)}, but the spec says ${tenant.spec.version}: a change of minor version needs an upgrade (nanny upgrade)`;
    return { kind: 'blocked', reason, recheckSeconds: 300 };
  }
  return (
    preflight(tenant, observation, now, view) ??
    (tenant.operation?.kind === 'resize' ? waitForWindow(tenant, now, false) : undefined) ??
    holdLowerQuota(tenant, observation) ??
    beginOperation(tenant) ??
    converge(tenant, observation, now, context) ??
    waitLong('wait-for-settling', 'all steps are done; waiting for all members to confirm', 5)
  );
}

/**
 * The API has checked the quota against the record, but the data may have grown since, for example until the
 * maintenance window opened. Once a member has the lower quota, the operation continues and a repair handles NOSPACE.
 */
function holdLowerQuota(
  tenant: TenantRecord,
  observation: Observation,
): Decision<MembershipStep> | undefined {
  const { quotaMiB } = tenant.spec;
  const allHaveHigherQuota = Object.values(tenant.members).every(
    ({ made }) => made !== undefined && made.quotaMiB > quotaMiB,
  );
  const problem = allHaveHigherQuota ? quotaTooSmall(quotaMiB, dataBytesOf(observation)) : undefined;
  return problem === undefined
    ? undefined
    : { kind: 'blocked', reason: `the quota of ${problem}`, recheckSeconds: 60 };
}
