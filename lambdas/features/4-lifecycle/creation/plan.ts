import { plural } from '../../../../contracts/api/amounts.ts';
import { detailsOf } from '../../../engine/activity-of.ts';
import type { Observation } from '../../../engine/observe/observation.ts';
import { awaitsFirstCluster, degradedReasonOf } from '../../../engine/phase.ts';
import { type Decision, step } from '../../../engine/step.ts';
import type { CreateStep } from '../../../engine/step-sets.ts';
import { membersOf } from '../../../model/members.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { publishCluster } from '../../1-cluster/dns/plan/publish.ts';
import { waitForDns } from '../../1-cluster/dns/plan/records.ts';
import { prepareRestore } from '../../2-records/restore-source/plan/prepare.ts';
import { clearLeaving, gather } from '../../3-maintenance/membership/plan/index.ts';
import { planMigration } from '../migration/plan.ts';
import { describeReport, reportOf } from '../restore/plan/report.ts';

/** Plans the steps from a spec to a serving cluster. Pure; `reconcile` drives it. */
export function planCreate(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  zones: readonly string[],
): Decision<CreateStep> {
  const failure = detailsOf(tenant, 'failed');
  if (failure !== undefined) return step({ kind: 'close-operation', failed: true, message: failure.reason });
  // The cluster has been published. The operation ends once clients can use it, or fails if they cannot.
  if (!awaitsFirstCluster(tenant)) return publishCluster(tenant, observation, now) ?? close(tenant, now);
  // Clear the members of an abandoned attempt first. New ones are requested only when the old ones are known to be
  // gone.
  const clearing = clearLeaving(tenant, observation, now, undefined, 'the abandoned attempt');
  if (clearing) return clearing;
  if (tenant.incarnation.state === 'formed') {
    if (tenant.dns?.serviceId !== undefined) return publishCluster(tenant, observation, now)!;
    return createName(tenant, observation) ?? waitForDns(tenant, observation)!;
  }
  const cloning = prepareClone(tenant, observation, now, zones);
  if (cloning) return cloning;
  // The CA and the DNS name are created while the tasks come up. Until there is a CA, a member that joins is told to
  // wait.
  const starting = gather<CreateStep>(tenant, observation, now, zones, () =>
    prepareIdentity(tenant, observation),
  );
  return tenant.migration ? planMigration(tenant, observation, now, starting) : starting;
}

const prepareIdentity = (tenant: TenantRecord, observation: Observation): Decision<CreateStep> | undefined =>
  tenant.pki === undefined ? step({ kind: 'issue-pki' }) : createName(tenant, observation);

/** Creates the tenant's service in Cloud Map. It is skipped while Cloud Map cannot be read, so that members do not wait. */
const createName = ({ dns }: TenantRecord, { unread }: Observation): Decision<CreateStep> | undefined =>
  dns?.serviceId === undefined && unread?.names === undefined ? step({ kind: 'create-name' }) : undefined;

/**
 * A clone starts from a snapshot that its worker builds from the other tenant's backup, and has its own certificates.
 */
function prepareClone(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  zones: readonly string[],
): Decision<CreateStep> | undefined {
  const { restore, work } = tenant;
  if (restore === undefined) return undefined;
  const identity = prepareIdentity(tenant, observation);
  if (identity) return identity;
  const { operationId, pin, failed } = restore;
  if (failed === undefined && restore.prepared === undefined) {
    return prepareRestore(tenant, observation, now, { operationId, pin, zones });
  }
  if (work !== undefined)
    return step({ kind: 'end-work', name: work.name, reason: 'its result has been read' });
  return failed === undefined ? undefined : step({ kind: 'fail-create', reason: failed });
}

function close(tenant: TenantRecord, now: Date): Decision<CreateStep> {
  const { restore } = tenant;
  const report = restore && reportOf(restore, now, 'clone');
  return report === undefined
    ? step({ kind: 'close-operation', message: describeCreated(tenant) })
    : step({
        kind: 'close-operation',
        message: `${describeCreated(tenant)} ${describeReport(report)}`,
        report,
      });
}

function describeCreated(tenant: TenantRecord): string {
  const members = membersOf(tenant).length;
  const problem = degradedReasonOf(tenant);
  return problem !== undefined
    ? `Created with ${plural(members, 'member')}, but degraded: ${problem}.`
    : `Created: ${members} ${members === 1 ? 'member serves' : 'members serve'}.`;
}
