import { type Decision, step } from '../../../engine/step.ts';
import type { MembershipStep } from '../../../engine/step-sets.ts';
import { membersIn } from '../../../model/members.ts';
import type { TenantRecord } from '../../../model/tenant.ts';
import { isCorrupt } from '../../../observe/nanny-status.ts';
import type { Observation } from '../../../observe/observation.ts';
import { reassignStream } from '../../backup/plan/stream.ts';
import { disputeOf } from '../../consistency/state.ts';
import { isConfirmed } from '../../dns/dns-records.ts';
import { refusesClients } from '../../quorum/avoided.ts';
import { type QuorumView, quorumView } from '../../quorum/quorum-view.ts';
import { awaitsRemoval, isHalfDone } from '../half-done.ts';
import { chooseLeavingMember, type MembershipContext } from './choose.ts';
import { clearVanished, recordPromoted } from './clear-leaving.ts';
import { converge, whyLeaving } from './converge.ts';
import { transferLeadership } from './out-of-service.ts';

/** A replacement usually waits 4 s for the new member's DNS record, and a scale-in 14 s for a removed one to expire. */
const drainLimitMs = 25_000;

/**
 * Completes a change of the voters that is half done (half-done.ts). Every plan that changes members calls this first, ahead
 * of a pause and of its own waits. A failed voter is left to the repair.
 *
 * @returns undefined if the plan's ordinary steps are quick enough
 */
export function finishChange(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  context: MembershipContext,
): Decision<MembershipStep> | undefined {
  const isPaused = tenant.paused !== undefined;
  if (!isPaused && !isHalfDone(tenant)) return undefined;
  if (tenant.handover !== undefined || disputeOf(tenant) !== undefined || isCorrupt(observation))
    return undefined;
  const view = quorumView(tenant, observation, now);
  if (view.ambiguous !== undefined || view.unhealthy.length > 0) return undefined;
  // A function may have crashed between its call to etcd and saving the record.
  const unrecorded = recordPromoted(tenant, view) ?? clearVanished(view);
  if (unrecorded || !isHalfDone(tenant)) return unrecorded;
  const isGrowing = !awaitsRemoval(tenant);
  const removing = isGrowing ? undefined : removeWithoutDrain(tenant, observation, now, view, context);
  if (removing) return removing;
  const next = converge(tenant, observation, now, { ...context, keepOutdated: isGrowing });
  // An operation waits for Cloud Map before each step (`preflight`). A repair does not.
  const waitsForCloudMap = observation.unread?.names !== undefined && tenant.remediation === undefined;
  return isPaused || (waitsForCloudMap && next?.kind === 'step') ? next : undefined;
}

/**
 * Removes the surplus voter without waiting for DNS, if it has no clients or the time is up. Its etcd still stops
 * gracefully, and a client that finds its address afterwards is refused and tries the next one.
 */
function removeWithoutDrain(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
  context: MembershipContext,
): Decision<MembershipStep> | undefined {
  // A sole member depends on its zone anyway, and its clients know no other address.
  if (view.voters.length === 2) return undefined;
  const leaving = chooseLeavingMember(tenant, observation, now, view, context);
  const isOverdue = now.getTime() - Date.parse(tenant.membership?.halfDoneSince ?? '') >= drainLimitMs;
  if (!isOverdue && !refusesClients(tenant, leaving.name, observation)) return undefined;
  const staying = view.voters.filter((voter) => voter !== leaving);
  const canTakeOver =
    staying.every((voter) => view.healthy.includes(voter)) &&
    staying.some((voter) => isConfirmed(tenant, voter));
  if (!canTakeOver || view.unsure.length > 0) return undefined;
  const [joining] = membersIn(tenant, 'requested', 'launching', 'joined', 'learner');
  if (joining) return step({ kind: 'remove-member', member: joining.name, reason: 'it is no longer needed' });
  return (
    transferLeadership(tenant, observation, view, leaving) ??
    (isOverdue ? undefined : reassignStream(tenant, observation, view, leaving.name)) ??
    step({ kind: 'remove-member', member: leaving.name, reason: whyLeaving(tenant, leaving.name, context) })
  );
}
