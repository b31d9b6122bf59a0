// The first stage of a deletion takes the final backup by hibernating the tenant. Unlike a hibernation that a user has
// requested, it needs only a quorum, ignores a pause, and is tried until it succeeds.

import { waitSoon } from '../../../../engine/decide.ts';
import { corruptReason, isCorrupt } from '../../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { HandoverStep, RestoreStep } from '../../../../engine/step-sets.ts';
import { waitForSources } from '../../../../engine/waits.ts';
import { disputeOf } from '../../../../model/record/consistency.ts';
import { handoverOf } from '../../../../model/record/handover.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { describeVoters, type QuorumView, quorumView } from '../../../1-cluster/quorum/quorum-view.ts';
import { whyRecordIsOutdated } from '../../../3-maintenance/membership/outdated-record.ts';
import { blockIfOutdated } from '../../../3-maintenance/membership/plan/record-waits.ts';
import { planHandover } from '../../handover/plan/plan.ts';
import type { LaunchOptions } from '../../handover/plan/situation.ts';
import { hasWritesToSave } from '../changes.ts';

export function planFinalBackup(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  place: LaunchOptions,
): Decision<RestoreStep | 'begin-removal'> {
  if (!hasWritesToSave(tenant)) return step({ kind: 'begin-removal' });
  const handover = handoverOf(tenant);
  if (handover !== undefined) return planHandover({ tenant, observation, now, handover }, place);
  const view = quorumView(tenant, observation, now);
  const fault = faultToRepair(tenant, observation, view);
  return (
    blockIfOutdated(tenant, observation) ??
    (fault === undefined ? undefined : step({ kind: 'begin-remediation', reason: fault })) ??
    waitForSources(observation) ??
    beginFinalBackup(tenant, observation, now) ??
    waitSoon('wait-for-clear-view', view.unclear ?? 'the leader is not known', 5)
  );
}

/**
 * Begins the hibernation for a deletion as soon as that is safe. A repair asks this first, so that a deletion does not
 * wait for members that it would only stop again.
 */
export function beginFinalBackup(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
): Decision<HandoverStep> | undefined {
  const { operation, work } = tenant;
  if (operation?.kind !== 'delete' || handoverOf(tenant) !== undefined) return undefined;
  const view = quorumView(tenant, observation, now);
  const obstacle =
    faultToRepair(tenant, observation, view) ?? view.unclear ?? whyRecordIsOutdated(tenant, observation);
  if (obstacle !== undefined) return undefined;
  if (work !== undefined)
    return step({ kind: 'end-work', name: work.name, reason: 'the tenant is being deleted' });
  const reason = 'Stopping the cluster, so that its final backup has every acknowledged write.';
  return step({ kind: 'begin-handover', cause: 'hibernate', reason });
}

/** A fault with which the snapshot of a member may lack writes, or hold wrong data. */
function faultToRepair(tenant: TenantRecord, observation: Observation, view: QuorumView): string | undefined {
  const dispute = disputeOf(tenant)?.reason ?? (isCorrupt(observation) ? corruptReason : undefined);
  const notServing = describeVoters(view, [...view.unhealthy, ...view.unsure, ...view.coming]);
  return dispute ?? view.changed ?? (view.holds ? undefined : `no quorum is seen: ${notServing}`);
}
