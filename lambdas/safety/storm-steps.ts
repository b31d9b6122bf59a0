// Which steps rule S8 restricts. A storm is the failure of many tenants at once.
//
//                                              in a storm                 rate limited
//   removal of a voter, or commitment to one   held                       yes
//   preparation of a removal or a restart      held                       no
//   beginning of a recovery                    allowed                    yes
//   recovery without a surviving member        held until it is approved  no

import { isServing, statusOf } from '../engine/observe/nanny-status.ts';
import type { Step } from '../engine/step.ts';
import { quorumView, votesAlready } from '../features/1-cluster/quorum/quorum-view.ts';
import { awaitsRemoval, nextVoterIsSurplus } from '../features/3-maintenance/membership/half-done.ts';
import { witnessesOf } from '../features/4-lifecycle/handover/witnesses.ts';
import { handoverOf } from '../model/record/handover.ts';
import { isRestorePending } from '../model/record/restore-source.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import { isExplained } from '../model/zone-closure.ts';
import type { SafetyContext } from './rule.ts';

export type FleetContext = Omit<SafetyContext, 'zones'>;

/**
 * A replacement is approved as a whole when its new member is promoted. The removal that completes it is never held,
 * because one zone has half of the votes until then.
 */
export function commitsToRemoval({ step, tenant, observation, now }: FleetContext): boolean {
  switch (step.kind) {
    case 'promote':
      return (
        nextVoterIsSurplus(tenant) && !votesAlready(tenant, quorumView(tenant, observation, now), step.member)
      );
    case 'remove-member':
      return tenant.members[step.member]?.state === 'voting' && !awaitsRemoval(tenant);
    default:
      return false;
  }
}

/** Steps that remove nothing themselves, but lead to a removal or to the restart of a member that serves. */
export function preparesDisruption({ step, tenant, observation }: FleetContext): boolean {
  if (step.kind === 'request-members') {
    const replacesFailedMember = step.insteadOf !== undefined;
    return replacesFailedMember || nextVoterIsSurplus(tenant);
  }
  if (step.kind !== 'note-slowness') return false;
  // This step records the decision to take a slow member out of service, or to replace it.
  const { out: outOfService } = step.change;
  if (outOfService) return isServing(statusOf(outOfService.member, tenant, observation));
  return step.replace !== undefined;
}

export const beginsRecovery = (step: Step): boolean =>
  step.kind === 'begin-handover' && step.cause === 'recover';

/**
 * Steps of a recovery from disks or a backup while no member answers. Nothing but our own observation says that the
 * cluster is lost, and they do harm if it still runs. Once the recovery cannot be undone, it is never held.
 */
export function recoversWithoutSurvivor({ step, tenant, observation }: FleetContext): boolean {
  const handover = handoverOf(tenant);
  const isUndoableRecovery = handover?.cause === 'recover' && !handover.isIrreversible;
  return (
    isUndoableRecovery && buildsNewCluster(step, tenant) && witnessesOf(tenant, observation).length === 0
  );
}

function buildsNewCluster(step: Step, tenant: TenantRecord): boolean {
  switch (step.kind) {
    case 'request-next':
    case 'copy-disks':
      return true;
    case 'order-work':
    case 'launch-work':
    case 'retry-work':
      // The worker of a pending restore is the owner's order.
      return !isRestorePending(tenant);
    case 'advance-handover':
      return step.isIrreversible === true;
    default:
      return false;
  }
}

/** Whether the step repairs a failure in a zone that is known to be out, and has been closed for that reason. */
export function repairsClosedZone(step: Step, { members, zones }: TenantRecord): boolean {
  if (beginsRecovery(step) || !isExplained(zones?.failed, zones?.closed)) return false;
  const replaced = memberReplacedBy(step);
  return replaced === undefined || members[replaced]?.zone === zones?.closed?.zone;
}

function memberReplacedBy(step: Step): string | undefined {
  if (step.kind === 'remove-member') return step.member;
  return step.kind === 'request-members' ? step.insteadOf : undefined;
}
