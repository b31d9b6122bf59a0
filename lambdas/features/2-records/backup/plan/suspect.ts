// Decides which backups are *suspect* when a member's data is found to differ from that of the others.
//
// The snapshots and deltas of such an inconsistent member look intact, but may be wrong, back to the revision at which a
// drill (a test restore) last matched them against another member. They are kept, because there may be nothing better
// for that period, but a restore prefers any other backup. A manifest stores the mark as `doubted` for its snapshot, and
// as `doubtedChanges` for the deltas after it.
//
// A *dispute* lasts from the discovery of the difference until it is resolved. Its verdict says whose data is right.

import { type Backup, isInitialState } from '../../../../../contracts/api/backups/backup.ts';
import type { Backups } from '../../../../model/record/backup.ts';
import { disputeOf, isDisputed, isOverruled } from '../../../../model/record/consistency.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { agreementOf } from '../../../1-cluster/consistency/lineage.ts';
import { lastOf } from '../catalogue/last.ts';
import { shippingMemberOf } from './turn.ts';

/** The deltas that one member has shipped: the revisions after `from`, up to `to`. */
interface ShippedRange {
  readonly member: string;
  readonly from: number;
  readonly to: number;
}

/** What the current shipping member has shipped. Older records do not store where it began, so 0 is assumed. */
export function currentShippedRange(tenant: TenantRecord): ShippedRange | undefined {
  const current = shippingMemberOf(tenant);
  return current && { member: current.member, from: current.from ?? 0, to: current.shippedRevision };
}

/** The ranges that this member may have shipped, now or earlier. */
function rangesShippedBy(tenant: TenantRecord, member: string): ShippedRange[] {
  const earlier = (tenant.backups?.shipped ?? []).filter((range) => range.member === member);
  const current = currentShippedRange(tenant);
  if (current?.member !== member) return earlier;

  // The recorded progress is minutes old, so the member may have shipped everything that the cluster is known to have.
  const highestKnown = Math.max(current.to, tenant.highestRevision);
  // Until there is a verdict, it may ship even more. One more revision makes every restore that goes further suspect.
  const awaitsVerdict = isDisputed(tenant, member) && !isOverruled(tenant, member);
  return [...earlier, { ...current, to: awaitsVerdict ? highestKnown + 1 : highestKnown }];
}

/** A drill during the dispute does not count, because it may have compared two damaged copies. */
function wasVerifiedBeforeDispute(tenant: TenantRecord, { proof }: Backup): boolean {
  const dispute = disputeOf(tenant);
  return proof !== undefined && (dispute === undefined || proof.at < dispute.since);
}

/** The highest revision at which a drill has matched these backups against a member other than this one. */
function revisionVerifiedByOthers(tenant: TenantRecord, backups: readonly Backup[], member: string): number {
  const revisions = backups
    .filter((backup) => wasVerifiedBeforeDispute(tenant, backup))
    .flatMap(({ proof }) => (proof?.witness !== undefined && proof.witness !== member ? proof.revision : []));
  return Math.max(0, ...revisions);
}

function isSnapshotSuspect(
  tenant: TenantRecord,
  backup: Backup,
  member: string,
  verifiedRevision: number,
): boolean {
  if (backup.member !== member) return false;
  // The initial state of a cluster is suspect only if that cluster was built from disputed data.
  const disputedIncarnation = disputeOf(tenant)?.incarnation ?? tenant.incarnation.number;
  const isBuiltFromDisputedData = disputedIncarnation !== tenant.incarnation.number;
  if (isInitialState(backup) && !isBuiltFromDisputedData) return false;
  // Data can be damaged without a write, so at the verified revision only the verified snapshot itself is cleared.
  if (backup.revision === verifiedRevision) return !wasVerifiedBeforeDispute(tenant, backup);
  return backup.revision > verifiedRevision;
}

/**
 * Marks the snapshots and deltas that come from an inconsistent member as suspect.
 * @returns only the manifests that have got a mark
 */
export function manifestsMarkedSuspect(
  tenant: TenantRecord,
  backups: readonly Backup[],
  member: string,
  problem: string,
  now: Date,
): Backup[] {
  const at = now.toISOString();
  const manifests = backups
    .filter(({ incarnation }) => incarnation === tenant.incarnation.number)
    .sort((a, b) => a.revision - b.revision);
  const verifiedRevision = revisionVerifiedByOthers(tenant, manifests, member);
  const suspectRanges = rangesShippedBy(tenant, member)
    .map(({ from, to }) => ({ after: Math.max(from, verifiedRevision), to, at, problem }))
    .filter(({ after, to }) => to > after);

  return manifests.flatMap((backup, index): Backup[] => {
    // A range is noted in every manifest whose deltas it touches, because retention deletes the older manifests first.
    // With snapshots at revisions 100, 200 and 300, the range from 150 to 250 is noted in the first two.
    const nextRevision = manifests[index + 1]?.revision ?? Number.POSITIVE_INFINITY;
    const suspectDeltas = suspectRanges.filter(
      ({ after, to }) => to > backup.revision && after < nextRevision,
    );
    const isSuspect = isSnapshotSuspect(tenant, backup, member, verifiedRevision);
    if (!isSuspect && suspectDeltas.length === 0) return [];
    return [
      {
        ...backup,
        ...(isSuspect && { doubted: { at, problem } }),
        ...(suspectDeltas.length > 0 && {
          doubtedChanges: [...(backup.doubtedChanges ?? []), ...suspectDeltas],
        }),
      },
    ];
  });
}

/** All manifests, with marks on everything that comes from a member which the open dispute has not cleared. */
export function withDisputed(
  tenant: TenantRecord | undefined,
  backups: readonly Backup[],
): readonly Backup[] {
  const dispute = tenant && disputeOf(tenant);
  if (tenant === undefined || dispute === undefined) return backups;
  // The backups of a member that is on record as suspect have their marks already.
  const uncleared = membersSinceLastAgreement(tenant, backups).filter(
    (name) => isDisputed(tenant, name) && !isSuspectMember(tenant, name),
  );
  let manifests = backups;
  for (const name of uncleared) {
    const problem = `the members' data was found to differ, and that of ${name} is not known to be right`;
    const marked = manifestsMarkedSuspect(tenant, manifests, name, problem, new Date(dispute.since));
    manifests = manifests.map(
      (backup) => marked.find(({ backupId }) => backupId === backup.backupId) ?? backup,
    );
  }
  return manifests;
}

/** The current members, those whose data last agreed, and any that has taken a snapshot since then. */
function membersSinceLastAgreement(tenant: TenantRecord, backups: readonly Backup[]): string[] {
  const { members: agreed = [], at: agreedAt = '' } = agreementOf(tenant) ?? {};
  const tookSnapshots = backups.filter(({ contentAt }) => contentAt > agreedAt).map(({ member }) => member);
  return [...new Set([...Object.keys(tenant.members), ...agreed, ...tookSnapshots])];
}

const maxSuspectMembers = 10;

/**
 * Bars an inconsistent member from taking snapshots and shipping deltas. If any of its backups were marked, it also
 * requests a full snapshot from another member.
 */
export function withSuspectMember(
  tenant: TenantRecord,
  member: string,
  marked: readonly Backup[],
  now: Date,
): TenantRecord {
  const { holder: shippingMember, last: lastFull, ...backups } = tenant.backups ?? {};
  const isLastFullSuspect = marked.some(
    ({ backupId, doubted }) => doubted !== undefined && backupId === lastOf(tenant)?.backupId,
  );
  const next: Backups = {
    ...backups,
    // Without a shipping member, the next one ships everything again from the last full snapshot that is not suspect.
    ...(shippingMember && shippingMember.member !== member && { holder: shippingMember }),
    ...(lastFull && !isLastFullSuspect && { last: lastFull }),
    suspectMembers: [...(backups.suspectMembers ?? []), member].slice(-maxSuspectMembers),
    ...(marked.length > 0 && { wanted: { reason: 'replacement', since: now.toISOString() } }),
  };
  return { ...tenant, backups: next };
}

export const isSuspectMember = ({ backups }: TenantRecord, member: string): boolean =>
  backups?.suspectMembers?.includes(member) ?? false;
