import type { TenantRecord } from '../../../model/tenant.ts';
import { agreementOf } from '../../consistency/lineage.ts';
import { disputeOf, isDisputed, isOverruled } from '../../consistency/state.ts';
import type { Backup } from '../backup.ts';
import { lastOf } from '../catalogue/last.ts';
import type { Backups } from '../state.ts';
import { shippingMemberOf } from './turn.ts';

/**
 * A member whose data differs from the majority's has produced backups that look intact but are wrong. This affects its
 * full snapshots and deltas since a drill last compared them with another member. They are kept, because there may be
 * nothing better for that period, and marked as suspect (`doubted`): a restore prefers any other backup.
 */

export interface Shipped {
  readonly member: string;
  /** Revisions after `from` up to `to`. */
  readonly from: number;
  readonly to: number;
}

/** Up to this revision, drills have matched the backups against a member other than the inconsistent one. */
export const agreedUpTo = (
  backups: readonly Backup[],
  incarnation: number,
  inconsistentMember: string,
): number =>
  Math.max(
    0,
    ...backups.flatMap(({ incarnation: its, proof }) =>
      its === incarnation && proof?.witness !== undefined && proof.witness !== inconsistentMember
        ? [proof.revision]
        : [],
    ),
  );

/** Changes that this member has shipped to the bucket, as far as the record knows. */
export const shippedBy = (tenant: TenantRecord, member: string): Shipped[] =>
  [
    ...(tenant.backups?.shipped ?? []),
    // The recorded progress is minutes old. Until there is a verdict, the member may also ship beyond the known revision.
    ...presentSpan(tenant).map((span) => ({
      ...span,
      to:
        Math.max(span.to, tenant.highestRevision) +
        Number(isDisputed(tenant, member) && !isOverruled(tenant, member)),
    })),
  ].filter((span) => span.member === member);

/** What the current shipping member has shipped. Older records do not store where it began, so 0 is assumed. */
export function presentSpan(tenant: TenantRecord): Shipped[] {
  const holder = shippingMemberOf(tenant);
  return holder === undefined
    ? []
    : [{ member: holder.member, from: holder.from ?? 0, to: holder.shippedRevision }];
}

/** The manifests that have to be marked as suspect. */
export function withSuspectMembers(
  tenant: TenantRecord,
  backups: readonly Backup[],
  inconsistentMember: string,
  problem: string,
  now: Date,
): Backup[] {
  const { number } = tenant.incarnation;
  // A drill during the dispute may have compared two damaged copies.
  const since = disputeOf(tenant)?.since;
  const isEarlier = ({ proof }: Backup): boolean =>
    proof !== undefined && (since === undefined || proof.at < since);
  const agreed = agreedUpTo(backups.filter(isEarlier), number, inconsistentMember);
  const at = now.toISOString();
  // The initial state of a cluster is suspect only if that cluster was built from disputed data.
  const isInherited = (disputeOf(tenant)?.incarnation ?? number) !== number;
  const spans = shippedBy(tenant, inconsistentMember)
    .map(({ from, to }) => ({ after: Math.max(from, agreed), to, at, problem }))
    .filter(({ after, to }) => to > after);
  const own = backups
    .filter(({ incarnation }) => incarnation === number)
    .sort((a, b) => a.revision - b.revision);
  return own.flatMap((backup, index): Backup[] => {
    // Every full snapshot that precedes suspect deltas is marked, because retention deletes the older manifests first.
    const behind = spans.filter(
      ({ after, to }) =>
        backup.revision < to && (own[index + 1]?.revision ?? Number.POSITIVE_INFINITY) > after,
    );
    // Damage needs no write, so a later snapshot of a verified revision may have it too.
    const isLater = backup.revision > agreed || (backup.revision === agreed && !isEarlier(backup));
    const given =
      backup.member === inconsistentMember && (backup.madeOf === undefined || isInherited) && isLater;
    if (!given && behind.length === 0) return [];
    return [
      {
        ...backup,
        ...(given && { doubted: { at, problem } }),
        ...(behind.length > 0 && { doubtedChanges: [...(backup.doubtedChanges ?? []), ...behind] }),
      },
    ];
  });
}

/** The manifests, with everything marked that comes from a member which the open dispute has not cleared. */
export function withDisputed(
  tenant: TenantRecord | undefined,
  backups: readonly Backup[],
): readonly Backup[] {
  const dispute = tenant && disputeOf(tenant);
  if (tenant === undefined || dispute === undefined) return backups;
  const { members = [], at = '' } = agreementOf(tenant) ?? {};
  const authors = backups.flatMap(({ member, contentAt }) => (contentAt > at ? member : []));
  return [...new Set([...Object.keys(tenant.members), ...members, ...authors])]
    .filter((name) => isDisputed(tenant, name) && !isSuspectMember(tenant, name))
    .reduce((all, name) => {
      const problem = `the members' data was found to differ, and that of ${name} is not known to be right`;
      const marked = withSuspectMembers(tenant, all, name, problem, new Date(dispute.since));
      return all.map((backup) => marked.find(({ backupId }) => backupId === backup.backupId) ?? backup);
    }, backups);
}

/** Excludes the inconsistent member from snapshots and shipping, and requests a full snapshot from another member. */
export function withoutInconsistent(
  tenant: TenantRecord,
  inconsistentMember: string,
  doubted: readonly Backup[],
  now: Date,
): TenantRecord {
  const { holder, last, ...backups } = tenant.backups ?? {};
  const isLastSuspect = doubted.some(
    ({ backupId, doubted: is }) => is && backupId === lastOf(tenant)?.backupId,
  );
  const next: Backups = {
    ...backups,
    // Without a shipping member, the next one ships everything again from the last full snapshot that is not suspect.
    ...(holder && holder.member !== inconsistentMember && { holder }),
    ...(last && !isLastSuspect && { last }),
    suspectMembers: [...(backups.suspectMembers ?? []), inconsistentMember].slice(-10),
    ...(doubted.length > 0 && { wanted: { reason: 'replacement', since: now.toISOString() } }),
  };
  return { ...tenant, backups: next };
}

export const isSuspectMember = ({ backups }: TenantRecord, member: string): boolean =>
  backups?.suspectMembers?.includes(member) ?? false;
