import type { Catalogue } from '../../../contracts/api/backups/catalogue.ts';
import type { CopyDrill } from '../../../contracts/api/backups/copy.ts';
import { isKeptAt } from '../../../contracts/api/backups/kept-at.ts';
import { retain } from '../../../contracts/api/backups/retention.ts';
import { closedAtMs } from '../../../contracts/backup/chain.ts';
import { dayMs } from '../../../contracts/lib/time-units.ts';
import { ulidMs } from '../../../contracts/lib/ulid.ts';
import { orphanedAuthors } from '../../features/2-records/backup/catalogue/leftovers.ts';
import { type Descriptor, isDeleted } from '../../features/2-records/backup/descriptor.ts';
import { chooseBackup } from '../../features/2-records/backup/plan/choose.ts';
import type { Pinned } from '../../features/2-records/restore-source/plan/pin.ts';
import { savedRevisionOf } from '../../features/4-lifecycle/rebuild/plan/failover.ts';

/** S3 replicates 99.9 % of objects within 15 minutes even under its time guarantee (S3 user guide, "Replication Time Control"). */
const replicationMs = 15 * 60_000;

/** A tenant is visited once a day. After a drill without success, the next one follows as soon as replication may have caught up. */
export function isDrillDue(last: CopyDrill | undefined, now: Date): boolean {
  if (last === undefined) return true;
  return now.getTime() - Date.parse(last.at) >= (last.state === 'verified' ? dayMs : replicationMs);
}

/**
 * Why the copy is incomplete, or undefined if the restore reaches everything that is known to have been saved. Objects
 * arrive in any order, so missing ones are a failure only if they are still missing at the next drill.
 */
export function incompleteness(
  descriptor: Descriptor,
  pinned: Pinned,
  last: CopyDrill | undefined,
): Omit<CopyDrill, 'at'> | undefined {
  const reached = pinned.kind === 'pinned' ? pinned.pin.expectedRevision : 0;
  const gap = pinned.kind === 'pinned' ? pinned.gap : undefined;
  const awaited = Math.max(savedRevisionOf(descriptor), gap?.to ?? 0, 1);
  if (reached >= awaited) return undefined;
  const message =
    pinned.kind === 'pinned'
      ? `The copy reaches revision ${reached}, but the source had saved revision ${awaited}.`
      : `The copy cannot be restored: ${pinned.problem}.`;
  if (last?.awaited !== undefined && reached < last.awaited)
    return { state: 'failed', message, awaited: last.awaited };
  // A busy tenant always has objects in transit. It is enough that those awaited by the last drill have arrived.
  return last?.awaited === undefined ? { state: 'waiting', message, awaited } : undefined;
}

const snapshotName = /\/(?:full|prepared)\/([0-9A-HJKMNP-TV-Z]{26})[^/]*$/;

/**
 * The keys of the objects that are older than the retention. The newest restorable state of a tenant stays whatever its
 * age, because the tenant may be hibernated, or the source may have stopped. Only a tombstone ends that protection. A kept
 * snapshot stays until its date.
 */
export function expiredKeys(
  descriptor: Descriptor,
  catalogue: Catalogue,
  retentionDays: number,
  now: Date,
): string[] {
  const cutoffMs = now.getTime() - retentionDays * dayMs;
  const deletion = isDeleted(descriptor.tenant, descriptor.tombstones);
  const newest = chooseBackup({ kind: 'newest' }, catalogue);
  if (!deletion && newest.kind === 'none') return [];
  // The first second of the retention needs the snapshot before it.
  const isOld = ({ contentAt }: { contentAt: string }) => Date.parse(contentAt) < cutoffMs;
  const storedKeys = new Set(catalogue.objects.map(({ key }) => key));
  const base = catalogue.backups.find(
    (backup) => isOld(backup) && storedKeys.has(backup.key) && !backup.damaged,
  );
  const isOver = deletion && Date.parse(descriptor.writtenAt) < cutoffMs;
  const kept = isOver
    ? []
    : [base, newest.kind === 'chosen' ? newest.full : undefined].flatMap((each) => each ?? []);
  // S3 replicates an object only once, so the copy needs every snapshot that can still be kept at the source.
  const atSource = isOver
    ? []
    : retain({ backups: catalogue.backups, deltas: {}, objects: [] }, descriptor.tenant.spec, now).keep
        .backups;
  const young = catalogue.backups.filter((backup) => !isOld(backup) || isKeptAt(backup, now));
  const snapshots = catalogue.objects.filter(({ key }) => {
    const id = snapshotName.exec(key)?.[1];
    // A receipt's key begins with that of its snapshot.
    return (
      id !== undefined &&
      ulidMs(id) < cutoffMs &&
      ![...kept, ...young, ...atSource].some((backup) => key.startsWith(backup.key))
    );
  });
  const deltas = Object.entries(catalogue.deltas).flatMap(([incarnation, all]) =>
    all.filter(
      (delta) =>
        closedAtMs(delta) < cutoffMs &&
        !kept.some((backup) => backup.incarnation === Number(incarnation) && delta.last > backup.revision),
    ),
  );
  return [...snapshots, ...deltas, ...orphanedAuthors(catalogue, cutoffMs)].map(({ key }) => key);
}
