// The order of all repairs (docs/guides/operations.md#repairs). Each reconcile asks them in order of urgency, and follows
// the first that has a step to take or something to wait for. When none has, the repair ends. The record and the steps call
// a repair a remediation.

import { activityOf } from '../../../engine/activity-of.ts';
import { type Decision, step } from '../../../engine/step.ts';
import type { RepairStep } from '../../../engine/step-sets.ts';
import { membersAre } from '../../../lib/amounts.ts';
import { dueShard } from '../../../model/due-shard.ts';
import { membersIn } from '../../../model/members.ts';
import type { TenantRecord } from '../../../model/tenant.ts';
import type { Observation } from '../../../observe/observation.ts';
import { decideComparison } from '../../consistency/plan/compare.ts';
import { beginFinalBackup } from '../../deletion/plan/save.ts';
import { waitForDns } from '../../dns/plan/records.ts';
import { repairRecords, waitForName } from '../../dns/plan/repair.ts';
import { canBeCancelled, planRecovery } from '../../handover/plan/recovery.ts';
import { unseal } from '../../handover/plan/seal.ts';
import { advance } from '../../handover/plan/situation.ts';
import { type Handover, handoverOf } from '../../handover/state.ts';
import { awaitsRemoval } from '../../membership/half-done.ts';
import type { MembershipContext } from '../../membership/plan/choose.ts';
import {
  beginSurge,
  chooseSuccessor,
  converge,
  finishChange,
  type QuorumView,
  quorumView,
  recordPromoted,
  zoneForNewMember,
} from '../../membership/plan/index.ts';
import { replaceRequestsOf } from '../../membership/state.ts';
import { isOutOfService } from '../../quorum/avoided.ts';
import { clusterIdsSeen } from '../../quorum/cluster-ids.ts';
import { saveRemoved, undoChanges } from '../../repair/plan/client-changes.ts';
import { judgeDispute, resolveDispute } from '../../repair/plan/dispute.ts';
import { launchAhead } from '../../repair/plan/launch-ahead.ts';
import { awaitMitigation, mitigateSlowness } from '../../repair/plan/slow.ts';
import { isShortOfSpace, planSpaceReclaim, spaceOf } from '../../repair/plan/space.ts';
import { isConsultingBackup } from '../../repair/plan/tie.ts';
import { isSpreadUneven, replacementZone, voterToMove } from '../../repair/plan/zones.ts';
import { prepareRestore } from '../../restore-source/plan/prepare.ts';
import { isRestorePending } from '../../restore-source/state.ts';
import { diagnose } from '../../slowness/diagnose.ts';
import { hasNospace } from '../../space/observe.ts';
import { unownedMs } from './detect.ts';
import { planPausedRepair } from './paused.ts';
import { repairMembers } from './repair-members.ts';

export function planRemediate(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  context: MembershipContext,
): Decision<RepairStep> {
  if (tenant.remediation === undefined) return { kind: 'done' };
  const clusterIds = clusterIdsSeen(tenant, observation);
  if (clusterIds.size > 1) {
    const reason = `members report different cluster ids (${[...clusterIds].sort().join(', ')}): split brain; an operator has to decide which cluster is the tenant's`;
    return { kind: 'blocked', reason, recheckSeconds: 60 };
  }
  const deleting = beginFinalBackup(tenant, observation, now);
  if (deleting) return deleting;
  // A change of the voters that is half done is completed even during a pause.
  const finishing = saveRemoved(tenant, observation, now) ?? finishChange(tenant, observation, now, context);
  if (finishing) return finishing;
  const { pause } = activityOf(tenant);
  if (pause !== undefined) return planPausedRepair(tenant, observation, now, context, pause);

  const restoring = prepareAlongside(tenant, observation, now, context.zones);
  if (restoring?.kind === 'step') return restoring;
  const repair = planRepair(tenant, observation, now, context);
  // The restore's worker has to be checked every few seconds, even if the repair is in a long wait.
  const isLongWait = repair.kind === 'wait' && !repair.soon;
  return isLongWait && restoring !== undefined ? { ...repair, recheckSeconds: 5 } : repair;
}

/** A restore that the owner has requested is prepared during the repair, which may never end without it. */
function prepareAlongside(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  zones: readonly string[],
): Decision<RepairStep> | undefined {
  if (!isRestorePending(tenant)) return undefined;
  const { operationId, pin } = tenant.restore!;
  return prepareRestore(tenant, observation, now, { operationId, pin, zones });
}

function planRepair(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  context: MembershipContext,
): Decision<RepairStep> {
  const view = quorumView(tenant, observation, now);
  // If the members' data differs, every other repair depends on which copy is right.
  const judging = judgeDispute(tenant, observation, now, view);
  if (judging) return judging;
  // While a recovery is replacing the whole cluster (a handover), no other repair runs.
  const handover = handoverOf(tenant);
  if (handover !== undefined)
    return (
      cancelForSurvivor(tenant, observation, handover) ??
      planRecovery(tenant, observation, now, view, context)!
    );
  return (
    repairAvailability(tenant, observation, now, view, context) ??
    repairRedundancy(tenant, observation, now, view, context) ??
    maintain(tenant, observation, now, view, context.zones) ??
    // Before the repair ends, clients must be able to find the cluster, and new members must have the right data.
    waitForDns(tenant, observation) ??
    waitForName(tenant, now) ??
    decideComparison(tenant, observation, now, view) ??
    endRepair(tenant, observation, view)
  );
}

/**
 * An earlier recovery had made a survivor's data the seed of a new cluster, and the survivor was lost before it could start
 * that cluster. If it is back, it can still do so, and the present recovery is not needed.
 */
function cancelForSurvivor(
  tenant: TenantRecord,
  observation: Observation,
  handover: Handover,
): Decision<RepairStep> | undefined {
  return canBeCancelled(handover) && memberWithUnstartedSeed(tenant, observation) !== undefined
    ? advance('undo', 'the survivor is back; the recovery is cancelled')
    : undefined;
}

/** Gets clients served again. The quick remedies come first, because a recovery may have to wait. */
function repairAvailability(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
  context: MembershipContext,
): Decision<RepairStep> | undefined {
  return (
    // What earlier steps have left unfinished.
    endUnneededWork(tenant, view) ??
    unseal(tenant, observation, now) ??
    startSeed(tenant, observation) ??
    recordPromoted(tenant, view) ??
    // Clients are led away from members that have failed or are slow.
    repairRecords(tenant, observation, view) ??
    mitigateSlowness(tenant, observation, now, view) ??
    // With a quorum, the task that replaces a stopped member starts right away. Without one, a recovery begins.
    launchAhead(tenant, observation, now, view, context.zones) ??
    planRecovery(tenant, observation, now, view, context)
  );
}

/** Brings a cluster that has a quorum back to its full number of healthy voters. */
function repairRedundancy(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
  context: MembershipContext,
): Decision<RepairStep> | undefined {
  return (
    // No member can be added while a client's change of the member list stands, or while the members' data differs.
    undoChanges(tenant, observation, view) ??
    resolveDispute(tenant, observation, now, view) ??
    repairMembers(tenant, observation, now, view, context) ??
    finishSurge(tenant, observation, now, view, context)
  );
}

/** The work on a cluster whose members are all healthy. */
function maintain(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
  zones: readonly string[],
): Decision<RepairStep> | undefined {
  const reclaimSpace = () => planSpaceReclaim(tenant, observation, now, view);
  const replace = () => replaceOnRequest(tenant, observation, now, view, zones);
  const [first, second] = mustMoveFirst(tenant, observation)
    ? [replace, reclaimSpace]
    : [reclaimSpace, replace];
  return (
    first() ??
    second() ??
    stopUnowned(tenant, observation, now) ??
    awaitMitigation(tenant, observation, now) ??
    rebalance(tenant, observation, now, view, zones)
  );
}

/** Outside a recovery, a repair needs its worker task only to decide which member has the right data (tie.ts). */
function endUnneededWork(tenant: TenantRecord, view: QuorumView): Decision<RepairStep> | undefined {
  const { work, remediation } = tenant;
  if (work === undefined || work.operationId !== remediation!.operationId) return undefined;
  if (isConsultingBackup(tenant) && view.holds) return undefined;
  return step({ kind: 'end-work', name: work.name, reason: 'it is no longer needed' });
}

/** The survivor whose data (the seed) the record has adopted as the new cluster, and whose etcd has yet to be started. */
const memberWithUnstartedSeed = (tenant: TenantRecord, { nannies }: Observation) =>
  membersIn(tenant, 'voting').find(({ name }) => {
    const nanny = nannies[name];
    if (!nanny?.reachable || nanny.status.etcd.state === 'data-lost') return false;
    return nanny.status.reseed?.incarnation === tenant.incarnation.number;
  });

function startSeed(tenant: TenantRecord, observation: Observation): Decision<RepairStep> | undefined {
  const member = memberWithUnstartedSeed(tenant, observation);
  return member && step({ kind: 'start-seed', member: member.name });
}

/**
 * Removes a surplus voter, as at the end of a surge (a replacement in which the new member joins first). A scale-in is left
 * to its operation, unless it is half done, with an even number of voters.
 */
function finishSurge(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
  context: MembershipContext,
): Decision<RepairStep> | undefined {
  const hasUnexplainedSurplus = view.voters.length > tenant.spec.members && tenant.operation === undefined;
  // One of two voters is removed only after its DNS record, however long Cloud Map takes. A full database cannot wait
  // for that, so it is repaired first.
  const spaceGoesFirst = view.voters.length <= 2 && hasNospace(tenant, observation);
  const isRemovalDue = awaitsRemoval(tenant) && !spaceGoesFirst;
  return hasUnexplainedSurplus || isRemovalDue ? converge(tenant, observation, now, context) : undefined;
}

/**
 * Space is usually reclaimed before members are replaced on request. If that frees too little, however, it ends the whole
 * repair. A member whose task is being retired or whose zone is closed would then stay, so it is replaced first, unless
 * reclaiming has begun or writes have stopped.
 */
const mustMoveFirst = (tenant: TenantRecord, observation: Observation): boolean =>
  tenant.remediation?.space === undefined &&
  !hasNospace(tenant, observation) &&
  membersIn(tenant, 'voting').some(
    ({ name, zone, retirement }) =>
      name in replaceRequestsOf(tenant) && (retirement !== undefined || zone === tenant.zones?.closed?.zone),
  );

/**
 * Replaces a voter that is marked for replacement, for example because it is slow or AWS will retire its task. One that is
 * out of service goes first. Leadership moves away at once, and then a surge follows.
 */
function replaceOnRequest(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
  zones: readonly string[],
): Decision<RepairStep> | undefined {
  const requests = replaceRequestsOf(tenant);
  const rank = (name: string): number => (isOutOfService(tenant, name) ? 0 : 1);
  for (const name of Object.keys(requests).sort((a, b) => rank(a) - rank(b))) {
    const member = tenant.members[name];
    if (member?.state !== 'voting') continue;
    if (tenant.spec.members > 1 && view.leader?.name === name) {
      const to = chooseSuccessor(tenant, observation, view, name);
      // A successor that is to be replaced too would transfer leadership straight back.
      if (to && !(to.name in requests)) return step({ kind: 'move-leadership', from: name, to: to.name });
    }
    // A scale-in removes its surplus voters first, and then replaces this member if it is still there.
    if (tenant.operation !== undefined && view.voters.length > tenant.spec.members) continue;
    const zone = replacementZone(tenant, member, now, zones);
    return beginSurge(tenant, observation, now, view, member, { zone });
  }
  return undefined;
}

/** Stops tasks of the tenant that have belonged to no member for `unownedMs`. */
function stopUnowned(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
): Decision<RepairStep> | undefined {
  const taskArns = Object.entries(tenant.membership?.unownedTasks ?? {})
    .filter(([, since]) => now.getTime() - Date.parse(since) >= unownedMs)
    .flatMap(([taskArn]) => observation.tasks[taskArn] ?? [])
    .filter((task) => task.lastStatus !== 'STOPPED' && task.desiredStatus !== 'STOPPED')
    .map((task) => task.taskArn);
  return taskArns.length > 0
    ? step({ kind: 'stop-tasks', taskArns: taskArns.sort(), reason: 'no member owns this task' })
    : undefined;
}

/**
 * After a zone outage: if a task can run in the zone again, a member of the fullest zone is replaced there by surge.
 */
function rebalance(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
  zones: readonly string[],
): Decision<RepairStep> | undefined {
  // During a surge of an operation, two members may be in one zone for a moment.
  const surging = tenant.operation !== undefined && view.voters.length > tenant.spec.members;
  if (surging || tenant.zones?.closed !== undefined || !isSpreadUneven(tenant, zones)) return undefined;
  const zone = zoneForNewMember(tenant, zones, dueShard(tenant.tenantId) % zones.length);
  const old = voterToMove(tenant, view, zones, zone);
  if (old === undefined) return undefined;
  if (tenant.remediation?.zoneOut?.zone === zone) {
    const message = `The members stay unevenly spread over the zones: no member can be started in ${zone}. The sweep tries again every few minutes.`;
    return step({ kind: 'end-remediation', message, tried: 'rebalance' });
  }
  return beginSurge(tenant, observation, now, view, old, { zone });
}

function endRepair(tenant: TenantRecord, observation: Observation, view: QuorumView): Decision<RepairStep> {
  const { remediation } = tenant;
  const space = spaceOf(tenant, observation);
  const members = `${membersAre(view.healthy.length, view.voters.length)} healthy`;
  const full = isShortOfSpace(space) ? ' The database is nearly full.' : '';
  const slow = diagnose(tenant, observation);
  const out = tenant.slowness?.out;
  const remaining = slow?.isCurrent ? slow.description : out && `${out.member} is still out of service`;
  const outcome = remaining ? `The repair has ended, but ${remaining}` : `Healthy again: ${members}`;
  const message = `${outcome}.${full} Cause: ${remediation!.reason}`;
  return step({ kind: 'end-remediation', message: message.slice(0, 900) });
}
