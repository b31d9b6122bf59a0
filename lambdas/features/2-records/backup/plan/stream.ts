// Decides which member ships the change stream, that is, uploads the changes after the last full snapshot to S3.
//
// One healthy member, the *shipping member*, has this role and keeps it as long as it can. If it is lost, another member
// takes over immediately: two shipping members for a while do no harm, whereas none would leave writes without a backup.

import { exponentialMs } from '../../../../../contracts/lib/exponential.ts';
import { statusOf } from '../../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { BackupStep } from '../../../../engine/step-sets.ts';
import type { ShippingMember } from '../../../../model/record/backup.ts';
import { isDisputed } from '../../../../model/record/consistency.ts';
import { replaceRequestsOf } from '../../../../model/record/membership.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { isUnchecked } from '../../../1-cluster/consistency/lineage.ts';
import { isOutOfService } from '../../../1-cluster/quorum/avoided.ts';
import type { QuorumView, Voter } from '../../../1-cluster/quorum/quorum-view.ts';
import { lastOf } from '../catalogue/last.ts';
import { brokenStream, type ShippingStatus, shippingStatus, withStream } from './stream-progress.ts';
import { isSuspectMember } from './suspect.ts';
import { shippingMemberOf } from './turn.ts';

/** An order may take this long to show in the nanny's status. */
const settleMs = 10_000;

/**
 * How long the shipping member may make no progress before another member takes over. The time doubles with each move
 * that does not help: S3 is then at fault, and a move every minute would only fill the timeline.
 */
const patience = { firstMs: 60_000, maxMs: 30 * 60_000 };

/** Where a member is to begin shipping. */
interface StreamStart {
  /** The ID of the full snapshot from which the stream is uninterrupted. */
  readonly chain: string;
  readonly afterRevision: number;
}

export function decideStream(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
): Decision<BackupStep> | undefined {
  const lastFull = lastOf(tenant);
  if (lastFull === undefined || view.unclear !== undefined) return undefined;

  const startAfterLastFull = (why: string) => {
    const member = bestCandidate(tenant, observation, view, lastFull.revision);
    return member && ship(member.name, { chain: lastFull.backupId, afterRevision: lastFull.revision }, why);
  };
  const current = shippingMemberOf(tenant);
  if (current === undefined) return startAfterLastFull('the first full snapshot has been taken');

  const interruption = shippingStatus(tenant, observation)?.broken;
  if (interruption === undefined) return continueStream(tenant, observation, now, view, current);

  const needsFullSnapshot = brokenStream(tenant, observation) !== undefined;
  if (needsFullSnapshot) return undefined;
  return startAfterLastFull(
    `the change stream was interrupted (${interruption}); it resumes after a new full snapshot`,
  );
}

/** Keeps an unbroken stream going: moves it to another member, repeats a lost order, or stops a second shipping member. */
function continueStream(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
  current: ShippingMember,
): Decision<BackupStep> | undefined {
  const report = shippingStatus(tenant, observation);
  const afterRevision = Math.max(current.shippedRevision, report?.shippedRevision ?? 0);
  const start = { chain: current.chain, afterRevision };
  const isHealthy = view.healthy.some(({ name }) => name === current.member);

  const successor = bestCandidate(tenant, observation, view, afterRevision, current.member);
  if (successor !== undefined) {
    const why = isHealthy
      ? whyMoveFromHealthyMember(tenant, current, successor, report, now)
      : `${current.member} is not healthy`;
    if (why !== undefined) return ship(successor.name, start, why);
  }
  if (report !== undefined) return stopOtherMembers(tenant, observation, view, current.member);

  const wasJustOrdered = now.getTime() - Date.parse(current.since) < settleMs;
  if (!isHealthy || wasJustOrdered) return undefined;
  return ship(current.member, start, 'its nanny no longer has the shipping order');
}

function whyMoveFromHealthyMember(
  tenant: TenantRecord,
  current: ShippingMember,
  successor: Voter,
  report: ShippingStatus | undefined,
  now: Date,
): string | undefined {
  const leaving = replaceRequestsOf(tenant);
  // Two members that are both about to leave would pass the stream back and forth.
  if (current.member in leaving && !(successor.name in leaving)) return `${current.member} is about to leave`;

  if (report?.problem === undefined) return undefined;
  const stuckSinceMs = Math.max(Date.parse(report.upToDateAt), Date.parse(current.since));
  const movesWithoutProgress = current.inVain ?? 0;
  const isStuck = now.getTime() - stuckSinceMs > exponentialMs(movesWithoutProgress, patience);
  return isStuck ? `${current.member} is making no progress (${report.problem})` : undefined;
}

function stopOtherMembers(
  tenant: TenantRecord,
  observation: Observation,
  view: QuorumView,
  shippingMember: string,
): Decision<BackupStep> | undefined {
  // A member without a DNS record may be on its way out. The other member that ships may then be its successor, which
  // reports the order of `reassignStream` before the tenant's record has it, and must not be stopped.
  const isOutOfDns = view.voters.find(({ name }) => name === shippingMember)?.dns?.listed === false;
  if (isOutOfDns) return undefined;
  const other = view.healthy.find(
    ({ name }) => name !== shippingMember && statusOf(name, tenant, observation)?.backup !== undefined,
  );
  return other && step({ kind: 'stop-shipping', member: other.name });
}

/**
 * Moves the change stream off a member that is about to be removed. It uses that member's live status, because the
 * record is up to two minutes old, and the successor may have no times for the revisions in between.
 * @returns undefined if the member does not ship or no other can. The backup function then continues the stream.
 */
export function reassignStream(
  tenant: TenantRecord,
  observation: Observation,
  view: QuorumView,
  leaving: string,
): Decision<'ship-changes'> | undefined {
  const current = shippingMemberOf(withStream(tenant, observation));
  if (current?.member !== leaving || shippingStatus(tenant, observation)?.broken !== undefined)
    return undefined;
  const { chain, shippedRevision: afterRevision } = current;
  const next = bestCandidate(tenant, observation, view, afterRevision, leaving);
  const why = `${leaving} is going out of service`;
  return (
    next && step({ kind: 'ship-changes', member: next.name, chain, afterRevision, why, isReassignment: true })
  );
}

/** The healthy voter that is best suited to ship the changes after `revision`. */
function bestCandidate(
  tenant: TenantRecord,
  observation: Observation,
  view: QuorumView,
  revision: number,
  except?: string,
): Voter | undefined {
  const hasRevision = (name: string) =>
    (statusOf(name, tenant, observation)?.self?.revision ?? 0) >= revision;
  // A member whose data is in dispute would catch up from its database, and so spoil the backup that may have to decide
  // the dispute.
  const hasTrustedData = (name: string) => !isSuspectMember(tenant, name) && !isDisputed(tenant, name);
  const candidates = view.healthy.filter(
    ({ name }) => name !== except && hasTrustedData(name) && hasRevision(name),
  );

  const hasUncheckedData = ({ name }: Voter) => isUnchecked(tenant, name, observation);
  const isLeaving = ({ name }: Voter) => name in replaceRequestsOf(tenant) || isOutOfService(tenant, name);
  const isLeader = (voter: Voter) => voter === view.leader;
  // Each of these drawbacks sorts a member further back, the first one most.
  return candidates.sort(
    (a, b) =>
      Number(hasUncheckedData(a)) - Number(hasUncheckedData(b)) ||
      Number(isLeaving(a)) - Number(isLeaving(b)) ||
      Number(isLeader(a)) - Number(isLeader(b)) ||
      (a.name < b.name ? -1 : 1),
  )[0];
}

const ship = (member: string, start: StreamStart, why: string): Decision<BackupStep> =>
  step({ kind: 'ship-changes', member, ...start, why });
