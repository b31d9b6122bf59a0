// Decides when a full snapshot is due and which member takes it, and follows or abandons the one in progress.

import type { BackupReason } from '../../../../../contracts/api/backups/backup.ts';
import { waitLong } from '../../../../engine/decide.ts';
import { statusOf } from '../../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { BackupStep } from '../../../../engine/step-sets.ts';
import { replaceRequestsOf } from '../../../../model/record/membership.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { isUnchecked } from '../../../1-cluster/consistency/lineage.ts';
import type { QuorumView, Voter } from '../../../1-cluster/quorum/quorum-view.ts';
import { lastOf } from '../catalogue/last.ts';
import { slotBefore } from './schedule.ts';
import { brokenStream, shippingStatus, withStream } from './stream-progress.ts';
import { isSuspectMember } from './suspect.ts';
import { runningOf, shippingMemberOf } from './turn.ts';
import { hasNewerUsers, hasUnsavedUsers, observedUsers } from './users.ts';

/** No upload takes this long unless the nanny has lost it or S3 rejects it. */
const longestMs = 6 * 60 * 60_000;
/**
 * The pause between two snapshots for a stream that breaks again and again: a second for every 10 MiB of the last one.
 * The lower limit bounds their cost, and the upper one the time for which writes have no backup.
 */
const breakRest = { bytesPerSecond: 10 * 2 ** 20, minSeconds: 30, maxSeconds: 60 };
/**
 * The pause between two snapshots for users that keep changing: 20 times the duration of the last one. The lower limit
 * bounds their cost, and the upper one the time for which a change has no backup.
 */
const usersRest = { times: 20, minSeconds: 30, maxSeconds: 300 };
/** How many entries a follower may lag behind the most advanced member and still count as caught up. */
const caughtUpEntries = 1_000;

/** The full snapshot that is in progress, or the one that is due. */
export function decideFull(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
): Decision<BackupStep> | undefined {
  const running = runningOf(tenant);
  const reason = running?.reason ?? dueFull(tenant, observation, now);
  if (reason === undefined) return undefined;
  const trouble = tenant.backups?.trouble;
  const leftMs = trouble === undefined ? 0 : Date.parse(trouble.until) - now.getTime();
  if (trouble !== undefined && leftMs > 0) {
    const text = `attempt ${trouble.failures} failed (${trouble.reason}); trying again at ${trouble.until}`;
    return waitLong('back-off', text, Math.ceil(leftMs / 1_000));
  }
  if (running !== undefined) {
    const { backupId } = running;
    const problem = whyLost(tenant, running, view, now);
    if (problem === 'unsure') {
      return waitLong('wait-for-member', `only one source reports that ${running.member} is gone`, 5);
    }
    return problem === undefined
      ? step({ kind: 'follow-backup', backupId })
      : step({ kind: 'abandon-backup', backupId, reason: problem });
  }
  const rest = restAfterLast(tenant, reason);
  const restSeconds = rest
    ? Math.ceil(rest.seconds - (now.getTime() - Date.parse(lastOf(tenant)!.endedAt)) / 1_000)
    : 0;
  if (rest && restSeconds > 0) return waitLong('wait-after-snapshot', rest.why, restSeconds);
  if (view.unclear !== undefined) return waitLong('wait-for-certainty', view.unclear, 30);
  const source = sourceOf(tenant, observation, view);
  if (source === undefined) {
    return waitLong('wait-for-source', 'no healthy member is up to date and has confirmed its quorum', 15);
  }
  return step({ kind: 'begin-backup', member: source.name, reason });
}

/** Why a full snapshot has to be taken now. */
export function dueFull(tenant: TenantRecord, observation: Observation, now: Date): BackupReason | undefined {
  const wanted = tenant.backups?.wanted;
  if (wanted !== undefined) return wanted.reason;
  const last = lastOf(tenant);
  if (brokenStream(tenant, observation) !== undefined) return 'new-chain';
  // A new cluster takes its first snapshot immediately, regardless of the schedule.
  if (last === undefined) return 'scheduled';
  if (isHistoryLong(withStream(tenant, observation))) return 'long-history';
  if (Date.parse(last.startedAt) < slotBefore(tenant, now).getTime()) return 'scheduled';
  return hasUnsavedUsers(tenant, observedUsers(tenant, observation)) ? 'users-changed' : undefined;
}

/** The pause after the last snapshot, if the next one has the same cause. */
function restAfterLast(
  tenant: TenantRecord,
  reason: BackupReason,
): { seconds: number; why: string } | undefined {
  const last = lastOf(tenant);
  if (last?.reason !== reason) return undefined;
  if (reason === 'new-chain') {
    const seconds = within(breakRest, last.bytes / breakRest.bytesPerSecond);
    return { seconds, why: 'the change stream broke again soon after a snapshot' };
  }
  // A restore waits for a requested one.
  if (reason !== 'users-changed' || tenant.backups?.wanted !== undefined) return undefined;
  const tookSeconds = (Date.parse(last.endedAt) - Date.parse(last.startedAt)) / 1_000;
  return {
    seconds: within(usersRest, tookSeconds * usersRest.times),
    why: 'the users changed again soon after a snapshot',
  };
}

const within = (limits: { minSeconds: number; maxSeconds: number }, seconds: number): number =>
  Math.min(Math.max(seconds, limits.minSeconds), limits.maxSeconds);

/** Limits for the deltas after a full snapshot, so that a restore does not take longer after a busy hour. */
const maxHistoryRevisions = 500_000;
const maxHistoryBytes = 512 * 2 ** 20;

/** A database that is larger than `maxHistoryBytes` may have as much history as data. */
function isHistoryLong(tenant: TenantRecord): boolean {
  const { revision, bytes, deltaBytes = 0 } = lastOf(tenant)!;
  const revisions = (shippingMemberOf(tenant)?.shippedRevision ?? revision) - revision;
  return revisions > maxHistoryRevisions || deltaBytes > Math.max(maxHistoryBytes, bytes);
}

/**
 * Why the running snapshot has to be abandoned, if it has to.
 * @returns `unsure` instead of a reason if only one source reports that the member is gone
 */
function whyLost(
  tenant: TenantRecord,
  { member, startedAt }: { member: string; startedAt: string },
  view: QuorumView,
  now: Date,
): string | undefined {
  const is = (some: readonly Voter[]): boolean => some.some(({ name }) => name === member);
  if (!is(view.voters)) return `${member} has left the cluster`;
  if (isSuspectMember(tenant, member)) return `the data of ${member} differs from that of the majority`;
  if (is(view.unhealthy)) return `${member} is unhealthy: ${view.problems[member] ?? 'no answer'}`;
  if (now.getTime() - Date.parse(startedAt) > longestMs) return `${member} has not finished it in 6 hours`;
  return is(view.unsure) ? 'unsure' : undefined;
}

/**
 * The member that takes the snapshot: a healthy, idle follower that is caught up, otherwise the leader. Never a member
 * whose data is older than the existing backups (S7).
 */
export function sourceOf(
  tenant: TenantRecord,
  observation: Observation,
  view: QuorumView,
): Voter | undefined {
  // The quorum is not confirmed.
  if (!view.holds) return undefined;
  const self = (voter: Voter) => statusOf(voter.name, tenant, observation)?.self;
  const applied = (voter: Voter): number => self(voter)?.raftAppliedIndex ?? 0;
  const furthest = Math.max(0, ...view.healthy.map(applied));
  const newest = lastOf(tenant)?.revision ?? 0;
  // A follower may still be applying the very large revision that has broken the stream.
  const stream = shippingStatus(tenant, observation);
  const isBeforeBreak = (voter: Voter) =>
    stream?.broken !== undefined && (self(voter)?.revision ?? 0) <= stream.shippedRevision;
  const users = observedUsers(tenant, observation);
  // Each drawback sorts a member further back, the first one most: "0,0,1,0,a" comes before "0,1,0,0,b".
  const drawbacks = (voter: Voter): number[] => [
    isUnchecked(tenant, voter.name, observation) ? 1 : 0,
    isBeforeBreak(voter) ? 1 : 0,
    hasNewerUsers(users, statusOf(voter.name, tenant, observation)) ? 1 : 0,
    voter === view.leader ? 1 : 0,
    voter.name in replaceRequestsOf(tenant) ? 1 : 0,
    voter.name === shippingMemberOf(tenant)?.member ? 1 : 0,
  ];
  return view.healthy
    .filter((voter) => !isSuspectMember(tenant, voter.name))
    .filter((voter) => furthest - applied(voter) <= caughtUpEntries && (self(voter)?.revision ?? 0) >= newest)
    .map((voter) => ({ voter, key: [...drawbacks(voter), voter.name].join() }))
    .sort((a, b) => (a.key < b.key ? -1 : 1))[0]?.voter;
}
