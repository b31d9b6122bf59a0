// Plans the three operations that stop or replace a tenant's whole cluster: a restore in place, a hibernation and a wake.
// Each has up to three stages:
//
// 1. Preparation, which leaves the cluster as it is.
// 2. The *handover*, which stops the old cluster and starts the new one, as far as there are any (features/handover).
// 3. The end: a new cluster gets its DNS records, and the operation is closed.

import { activityOf, detailsOf, hasOwnCluster } from '../../../../engine/activity-of.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { RestoreStep } from '../../../../engine/step-sets.ts';
import { waitForResume, waitForSources } from '../../../../engine/waits.ts';
import { membersIn } from '../../../../model/members.ts';
import { disputeOf } from '../../../../model/record/consistency.ts';
import { handoverOf } from '../../../../model/record/handover.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { publishCluster, withPendingRepair } from '../../../1-cluster/dns/plan/publish.ts';
import { waitForDns } from '../../../1-cluster/dns/plan/records.ts';
import { backedUp } from '../../../2-records/backup/plan/backed-up.ts';
import { prepareRestore } from '../../../2-records/restore-source/plan/prepare.ts';
import { quorumView, waitSoon } from '../../../3-maintenance/membership/plan/index.ts';
import { blockIfOutdated } from '../../../3-maintenance/membership/plan/record-waits.ts';
import { dropNext } from '../../handover/plan/next-members.ts';
import { planHandover } from '../../handover/plan/plan.ts';
import { advance, type LaunchOptions } from '../../handover/plan/situation.ts';
import { describeReport, reportOf } from './report.ts';

export function planRestore(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  place: LaunchOptions,
): Decision<RestoreStep> {
  const { operation } = tenant;
  if (operation === undefined) return { kind: 'done' };
  const { cancelled } = operation;
  // A handover with another cause belongs to a recovery, not to this operation.
  const handover = handoverOf(tenant)?.cause === operation.kind ? tenant.handover : undefined;

  // Neither a cancellation nor the end of the operation waits for a pause.
  const canUndo = handover !== undefined && handover.stage.name !== 'undo';
  if (cancelled !== undefined && canUndo) return advance('undo', cancelled);
  const hasNewCluster = handover === undefined && hasOwnCluster(tenant);
  if (hasNewCluster) return finish(tenant, observation, now, operation.kind === 'wake');

  const { pause } = activityOf(tenant);
  if (pause !== undefined && cancelled === undefined) {
    // A pause does not stop a removal of DNS records that Cloud Map has begun. It is followed to its end, so that the
    // outage that it causes is noticed at once.
    return waitForDns(tenant, observation) ?? waitForResume(pause);
  }

  if (handover !== undefined) return planHandover({ tenant, observation, now, handover }, place);
  if (operation.kind === 'hibernate') return planHibernate(tenant, observation, now);
  const hibernation = detailsOf(tenant, 'hibernated');
  if (operation.kind === 'wake' && hibernation !== undefined) {
    const reason = `Waking the tenant from revision ${hibernation.source.revision}.`;
    return step({ kind: 'begin-handover', cause: 'wake', reason });
  }
  return planInPlace(tenant, observation, now, operation.operationId, place);
}

/** Begins the handover once the cluster is healthy and backed up, and closes the operation after it. */
function planHibernate(tenant: TenantRecord, observation: Observation, now: Date): Decision<RestoreStep> {
  const { work } = tenant;
  const hibernation = detailsOf(tenant, 'hibernated');
  if (hibernation !== undefined) {
    const { revision, bytes } = hibernation.source;
    const message = `Hibernated at revision ${revision}; ${bytes} bytes are stored. No member is running.`;
    return step({ kind: 'close-operation', message });
  }
  if (work !== undefined)
    return step({ kind: 'end-work', name: work.name, reason: 'the cluster is hibernating' });
  const dispute = disputeOf(tenant);
  if (dispute !== undefined) return step({ kind: 'begin-remediation', reason: dispute.reason });
  const { holds: hasQuorum, ambiguous, leader } = quorumView(tenant, observation, now);
  const areAllVoters = membersIn(tenant, 'voting').length === Object.keys(tenant.members).length;
  if (!hasQuorum || ambiguous || leader === undefined || !areAllVoters) {
    return waitSoon('wait-for-voters', 'the leader is not known, or a member is still joining', 5);
  }
  const reason = `Hibernating the cluster; the leader ${leader.name} will take the last snapshot, unless another member has more by then.`;
  return (
    blockIfOutdated(tenant, observation) ??
    waitForSources(observation) ??
    // The backup shows that S3 works and holds the data before any member is sealed.
    backedUp(tenant, now, 'hibernation') ??
    step({ kind: 'begin-handover', cause: 'hibernate', reason })
  );
}

/** A worker prepares the restored state while the cluster keeps running. */
function planInPlace(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  operationId: string,
  { zones }: LaunchOptions,
): Decision<RestoreStep> {
  const { restore, work } = tenant;
  if (restore?.operationId !== operationId) return fail('the record does not specify a restore source');
  const { prepared, pin, failed } = restore;
  if (failed !== undefined) {
    const reason = 'the restore has been stopped';
    if (work?.operationId === operationId) return step({ kind: 'end-work', name: work.name, reason });
    // New tasks belong to a recovery if there is one. Otherwise an earlier release has launched them for this restore.
    return (
      (handoverOf(tenant) ? undefined : dropNext(tenant, reason)) ??
      fail(`${failed}; the cluster is unchanged`)
    );
  }
  if (prepared === undefined) return prepareRestore(tenant, observation, now, { operationId, pin, zones });
  return step({ kind: 'begin-handover', cause: 'restore', reason: 'The snapshot to restore is in S3.' });
}

/** The end of a restore or a wake whose new cluster has formed. */
function finish(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  isWake: boolean,
): Decision<RestoreStep> {
  const report = isWake ? undefined : reportOf(tenant.restore!, now, 'in-place');
  const withoutReport = isWake ? 'The cluster is awake.' : 'Restored.';
  const message = report ? describeReport(report) : withoutReport;
  return (
    publishCluster(tenant, observation, now) ??
    step({ kind: 'close-operation', message: withPendingRepair(tenant, message), ...(report && { report }) })
  );
}

const fail = (message: string): Decision<RestoreStep> =>
  step({ kind: 'close-operation', failed: true, message });
