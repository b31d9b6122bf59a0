// The repair of a cluster whose members have different data (a dispute, docs/development/consistency.md). The verdict
// names the trusted members, whose copy is kept, and the rejected ones. The repair has these stages:
//
//   1. All members are hashed until two rounds in a row agree, because one hash can be wrong (dispute-comparison.ts).
//   2. The verdict is recorded. If the hashes do not give one, a backup or an operator has to (tie.ts).
//   3. The members that are not trusted refuse clients (quarantine.ts). While no trusted member serves, writes are also
//      blocked with etcd's alarm CORRUPT.
//   4. The members that are not trusted are removed (dispute-removal.ts).
//   5. The alarm is disarmed and the dispute ends. The ordinary repair then adds new members.

import { waitSoon } from '../../../../engine/decide.ts';
import { isCorrupt, statusOf } from '../../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { RepairStep } from '../../../../engine/step-sets.ts';
import { type Dispute, disputeOf, isSettled } from '../../../../model/record/consistency.ts';
import { handoverOf } from '../../../../model/record/handover.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { hasFailedInitialCheck, isLeftFenced } from '../../../1-cluster/consistency/observe.ts';
import {
  dividesTrusted,
  groupsOf,
  isConfirmed,
  isSeenAgain,
  isWithdrawn,
  splitOf,
  verdictOf,
} from '../../../1-cluster/consistency/verdict.ts';
import type { QuorumView } from '../../../1-cluster/quorum/quorum-view.ts';
import { suspectInconsistent } from '../../../2-records/backup/plan/corrupt-member.ts';
import { saveCopies } from './copies.ts';
import {
  type Comparison,
  comparisonOf,
  completeHashes,
  type DisputedCluster,
  hashingMs,
} from './dispute-comparison.ts';
import { removeUntrusted } from './dispute-removal.ts';
import { awaitRestarts, enforceQuarantine, isRestartingForQuarantine, returnToDns } from './quarantine.ts';
import { breakTie } from './tie.ts';

/** How long after the beginning of a dispute the repair stops counting on comparable hashes. */
const hashesOverdueMs = 10 * 60_000;

/** Stages 1 to 3, which need no quorum and precede every other repair. */
export function judgeDispute(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
): Decision<RepairStep> | undefined {
  const cluster = disputedCluster(tenant, observation, now, view);
  if (cluster === undefined) return enforceQuarantine(tenant, observation, now, view);
  return protectReads(cluster) ?? suspectInconsistent(tenant, view) ?? blockWrites(cluster);
}

/** A pause holds the repair, but does not let clients read suspect data. No alarm is raised, and no member is removed. */
export function judgeWhilePaused(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
): Decision<RepairStep> | undefined {
  const cluster = disputedCluster(tenant, observation, now, view);
  if (cluster === undefined)
    return enforceQuarantine(tenant, observation, now, view) ?? returnToDns(tenant, observation, now, view);
  const next = protectReads(cluster) ?? returnToDns(tenant, observation, now, view);
  if (next !== undefined) return next;
  const comparison = comparisonOf(cluster);
  if (comparison !== undefined) return comparison.trusted ? undefined : saveCopies(cluster);
  const waiting = awaitHashes(cluster);
  return waiting.kind === 'wait' ? waiting : undefined;
}

function disputedCluster(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
): DisputedCluster | undefined {
  const dispute = disputeOf(tenant);
  // A dispute is settled if a recovery has already built a new cluster from trusted data.
  return dispute && !isSettled(tenant) ? { tenant, observation, now, view, dispute } : undefined;
}

/** Finds out which members may have the damaged data, and keeps clients away from them. */
function protectReads(cluster: DisputedCluster): Decision<RepairStep> | undefined {
  const { tenant, observation, now, view } = cluster;
  const comparison = comparisonOf(cluster);
  return (
    recheckMismatch(cluster) ??
    (comparison && recordVerdict(cluster, comparison)) ??
    confirmDispute(cluster, comparison) ??
    enforceQuarantine(tenant, observation, now, view)
  );
}

/** Without a verdict, any member may be the damaged one. One observation does not confirm that, because it can be wrong. */
function confirmDispute(
  cluster: DisputedCluster,
  comparison: Comparison | undefined,
): Decision<RepairStep> | undefined {
  const { dispute } = cluster;
  if (dispute.confirmedAt !== undefined || dispute.trusted !== undefined) return undefined;
  const isComparisonOver = comparison !== undefined || disputeAgeMs(cluster) >= hashesOverdueMs;
  return isComparisonOver && isSeenAgain(dispute) ? step({ kind: 'confirm-dispute' }) : undefined;
}

/**
 * Stages 4 and 5, or the wait for a verdict. No member is added meanwhile, because it would copy the leader, whose data
 * may be the damaged one.
 *
 * @returns undefined if there is no dispute, and none has left its alarm behind
 */
export function resolveDispute(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
): Decision<RepairStep> | undefined {
  const dispute = disputeOf(tenant);
  if (dispute === undefined) return isLeftFenced(tenant, observation) ? step({ kind: 'disarm' }) : undefined;
  if (view.unclear) return waitSoon('wait-for-clear-view', view.unclear, 5);
  const healthy = view.healthy.map(({ name }) => name);
  if (isSettled(tenant)) return endDispute(observation, healthy);

  const cluster = { tenant, observation, now, view, dispute };
  const comparison = comparisonOf(cluster);
  if (comparison === undefined) return withCopiesSaved(cluster, awaitHashes(cluster));
  const trusted = comparison.trusted?.members ?? [];
  const hasHealthyTrustedMember = healthy.some((name) => trusted.includes(name));
  if (!hasHealthyTrustedMember)
    return withCopiesSaved(cluster, breakTie(tenant, observation, now, view, dispute));
  // The mismatch has not repeated, so no member has to go.
  if (isWithdrawn(dispute, trusted)) return endDispute(observation, trusted);
  return removeUntrusted(cluster, trusted) ?? endDispute(observation, trusted);
}

/** An operator who has to choose needs the members' snapshots, because no client can read their data. */
const withCopiesSaved = (cluster: DisputedCluster, decision: Decision<RepairStep>): Decision<RepairStep> =>
  (decision.kind === 'blocked' ? saveCopies(cluster) : undefined) ?? decision;

/** Whether the control plane's own comparison has opened the dispute, and not a check of etcd. */
const isFoundOnlyByUs = ({ firstSplit }: Dispute): boolean => firstSplit !== undefined;

const disputeAgeMs = ({ dispute, now }: DisputedCluster): number => now.getTime() - Date.parse(dispute.since);

/** Has the hashes computed again, or ends a dispute that was a false alarm. Neither changes the cluster. */
function recheckMismatch(cluster: DisputedCluster): Decision<RepairStep> | undefined {
  const { tenant, observation, dispute } = cluster;
  const hashes = completeHashes(cluster);
  if (hashes === undefined) return undefined;
  const split = splitOf(hashes);
  if (!isConfirmed(dispute, hashes) || dividesTrusted(dispute, split))
    return step({ kind: 'repeat-hashes', split });
  const members = verdictOf(tenant, hashes)?.members ?? [];
  const wasFalseAlarm = groupsOf(hashes).length === 1 && isWithdrawn(dispute, members);
  return wasFalseAlarm && !isCorrupt(observation) ? step({ kind: 'end-dispute', members }) : undefined;
}

function awaitHashes(cluster: DisputedCluster): Decision<RepairStep> {
  const { tenant, observation, now, dispute } = cluster;
  const restarting = awaitRestarts(tenant, observation, now);
  if (restarting) return restarting;
  const hasOperatorChosen = dispute.chosenAt !== undefined;
  if (hasOperatorChosen || disputeAgeMs(cluster) < hashesOverdueMs)
    return waitSoon('compare-hashes', 'not every member has a comparable hash yet', 2);
  return {
    kind: 'blocked',
    reason: `${dispute.reason}, and not every member has a comparable hash. Compare the copies with "nanny compare ${tenant.tenantId}", then keep one with "nanny trust ${tenant.tenantId} MEMBER"`,
    recheckSeconds: 10,
  };
}

/** Saves the trusted and the rejected members, unless the record has them already. A rejection is never taken back. */
function recordVerdict(
  { tenant, observation, view, dispute }: DisputedCluster,
  { trusted, judged }: Comparison,
): Decision<RepairStep> | undefined {
  if (trusted === undefined) return undefined;
  const rejectedBefore = dispute.rejected ?? [];
  const untrusted = view.voters.map(({ name }) => name).filter((name) => !trusted.members.includes(name));
  const differing = untrusted.filter((name) => judged.includes(name));
  const refusingToStart = untrusted.filter((name) =>
    hasFailedInitialCheck(statusOf(name, tenant, observation)),
  );
  // etcd refuses to start if any peer has other data, whichever of the two is damaged. A member that refuses and has
  // no hash is therefore the damaged one only if no other member differs.
  const isDamageLocated = differing.length > 0 || rejectedBefore.length > 0;
  const rejected = [...new Set([...rejectedBefore, ...(isDamageLocated ? differing : refusingToStart)])];
  const isRecorded =
    rejected.length === dispute.rejected?.length &&
    trusted.members.every((name) => dispute.trusted?.members.includes(name));
  return isRecorded ? undefined : step({ kind: 'note-verdict', trusted, rejected });
}

/** Raises CORRUPT if no trusted member serves. While the hashes are being computed, writes continue for a limited time. */
function blockWrites(cluster: DisputedCluster): Decision<RepairStep> | undefined {
  const { tenant, observation, now, view, dispute } = cluster;
  const isBlockedAlready = isCorrupt(observation);
  if (isBlockedAlready || handoverOf(tenant)) return undefined;
  if (isRestartingForQuarantine(tenant, observation, now)) return undefined;

  const comparison = comparisonOf(cluster);
  // One comparison of ours is no reason to stop writes while it is being repeated.
  const patienceMs = isFoundOnlyByUs(dispute) ? hashesOverdueMs : hashingMs;
  const isDue = comparison !== undefined || disputeAgeMs(cluster) >= patienceMs;
  const trusted = (comparison ?? dispute).trusted?.members ?? [];
  const serving = view.serving.map(({ name }) => name);
  if (!isDue || serving.some((name) => trusted.includes(name))) return undefined;

  // Raising an alarm is a write, so only a member that reaches a quorum can do it.
  const members = serving.filter((name) => statusOf(name, tenant, observation)?.view?.linearizable);
  return members.length > 0 ? step({ kind: 'block-writes', member: members[0]! }) : undefined;
}

/** The alarm is disarmed first. A later reconcile sees that it is gone, and ends the dispute. */
const endDispute = (observation: Observation, members: readonly string[]): Decision<RepairStep> =>
  isCorrupt(observation) ? step({ kind: 'disarm' }) : step({ kind: 'end-dispute', members });
