// Follows the progress of the change stream, which one member, the *shipping member*, uploads to S3 as deltas. Its
// nanny reports how far it has got. The record keeps a copy of that report in `backups.holder`, from which a successor
// continues if the member is lost, and from which the RPO is computed.

import type { NannyStatus } from '../../../../../contracts/wire/admin.ts';
import type { Period, StreamGap } from '../../../../../contracts/wire/stream-gap.ts';
import { statusOf } from '../../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { seenOf } from '../../../1-cluster/quorum/member-health.ts';
import { lastOf } from '../catalogue/last.ts';
import { later } from './times.ts';
import { shippingMemberOf, withBackups } from './turn.ts';

/** A nanny's report on the change stream that it ships. */
export type ShippingStatus = NonNullable<NannyStatus['backup']>;

/** The shipping member's report. A report on a stream that began at another full snapshot (`chain`) does not count. */
export function shippingStatus(tenant: TenantRecord, observation: Observation): ShippingStatus | undefined {
  const shippingMember = shippingMemberOf(tenant);
  if (shippingMember === undefined) return undefined;
  const report = statusOf(shippingMember.member, tenant, observation)?.backup;
  return report?.chain === shippingMember.chain ? report : undefined;
}

/**
 * Whether progress is unknown: the shipping member cannot be reached, and no second source confirms that it is gone.
 */
export function isShippingMemberUnseen(tenant: TenantRecord, observation: Observation, now: Date): boolean {
  const member = tenant.members[shippingMemberOf(tenant)?.member ?? ''];
  return member !== undefined && seenOf(member, observation, now) === undefined;
}

/** Why the stream is broken and needs a new full snapshot. Undefined if it is intact, or that snapshot exists. */
export function brokenStream(tenant: TenantRecord, observation: Observation): string | undefined {
  const report = shippingStatus(tenant, observation);
  if (report?.broken === undefined) return undefined;
  const lastFull = lastOf(tenant);
  const hasSnapshotAfterBreak =
    lastFull !== undefined &&
    lastFull.backupId !== report.chain &&
    lastFull.revision > report.shippedRevision;
  return hasSnapshotAfterBreak ? undefined : report.broken;
}

/** Copies the shipping member's report into the record, unless the record is further ahead. */
export function withStream(tenant: TenantRecord, observation: Observation): TenantRecord {
  const recorded = shippingMemberOf(tenant);
  const report = shippingStatus(tenant, observation);
  if (recorded === undefined || report === undefined) return tenant;
  const { shippedRevision, bytes, gaps = [], clockCorrections = [] } = report;
  // A failure of S3 comes first, because it also prevents the snapshot that ends a break.
  const problem = report.problem ?? report.broken;
  if (shippedRevision < recorded.shippedRevision) return tenant;

  const { problem: _earlierProblem, inVain: movesWithoutProgress, ...unchanged } = recorded;
  const isStillStuck = movesWithoutProgress !== undefined && shippedRevision === recorded.shippedRevision;
  const lastFull = lastOf(tenant);
  const newBytes = bytesShippedSince(recorded.bytes ?? 0, bytes ?? 0);
  return withBackups(withClockCorrections(withGaps(tenant, gaps), clockCorrections), {
    ...(lastFull &&
      newBytes > 0 && { last: { ...lastFull, deltaBytes: (lastFull.deltaBytes ?? 0) + newBytes } }),
    holder: {
      ...unchanged,
      shippedRevision,
      upToDateAt: later(report.upToDateAt, recorded.upToDateAt),
      askedAt: statusOf(recorded.member, tenant, observation)!.at,
      ...(isStillStuck && { inVain: movesWithoutProgress }),
      ...(bytes !== undefined && { bytes }),
      ...(problem !== undefined && { problem }),
    },
  });
}

/** The growth of a nanny's byte counter. A lower count means that the nanny was restarted and counts from 0 again. */
const bytesShippedSince = (countBefore: number, countNow: number): number =>
  countNow < countBefore ? countNow : countNow - countBefore;

/** The record holds at most this many gaps, and as many clock corrections. */
const maxPeriods = 50;

function withClockCorrections(tenant: TenantRecord, found: readonly Period[]): TenantRecord {
  const known = tenant.backups?.clockCorrections ?? [];
  const added = found.filter(({ until }) => !known.some((each) => each.until === until));
  if (added.length === 0) return tenant;
  return withBackups(tenant, { clockCorrections: [...known, ...added].slice(-maxPeriods) });
}

/** Adds gaps to the record, each once, and drops those that have left the window of point-in-time restores. */
export function withGaps(tenant: TenantRecord, found: readonly StreamGap[]): TenantRecord {
  const known = tenant.backups?.gaps ?? [];
  const isKnown = (gap: StreamGap) =>
    known.some(({ since, until }) => since <= gap.since && gap.until <= until);
  const added = found.filter((gap) => !isKnown(gap));
  const [firstAdded] = added;
  if (firstAdded === undefined) return tenant;
  const windowStartMs = Date.parse(firstAdded.until) - tenant.spec.backup.pointInTimeHours * 3_600_000;
  const gaps = [...known, ...added].filter(({ until }) => Date.parse(until) >= windowStartMs);
  return withBackups(tenant, { gaps: withOldestMerged(gaps) });
}

/** If there are too many gaps, the oldest become one gap that spans them all. */
function withOldestMerged(gaps: StreamGap[]): StreamGap[] {
  const excess = gaps.length - maxPeriods;
  if (excess <= 0) return gaps;
  const merged = { ...gaps[0]!, until: gaps[excess]!.until };
  return [merged, ...gaps.slice(excess + 1)];
}

/** Deltas are shipped every 5 s: a stream that is this far behind hangs. */
export const streamLateMs = 30_000;

/** From when a stream with a problem counts as late, if the problem lasts. */
export function streamLateAt(tenant: TenantRecord): Date | undefined {
  const shippingMember = shippingMemberOf(tenant);
  return shippingMember?.problem === undefined
    ? undefined
    : new Date(Date.parse(shippingMember.upToDateAt) + streamLateMs + 1_000);
}

/** Seconds of writes that would have been lost with all members at the last check (the RPO), rounded up to tens. */
export function rpoOf(
  tenant: TenantRecord,
  now: Date,
  restorableUntil?: string,
): { seconds: number; at: string } | undefined {
  const shippingMember = shippingMemberOf(tenant);
  if (shippingMember === undefined) return undefined;
  const at = shippingMember.askedAt ?? now.toISOString();
  const behindMs = Date.parse(at) - Date.parse(restorableUntil ?? shippingMember.upToDateAt);
  return { seconds: Math.max(10, Math.ceil(behindMs / 10_000) * 10), at };
}
