import type { Backup } from '../../../../../contracts/api/backups/backup.ts';

/*
 * When a drill finds that the restored data differs from the cluster's, either side may be wrong. The drill notes the
 * mismatch in the manifest of the backup that it restored. Until the mismatch is resolved, that backup and its deltas
 * are kept, and later full snapshots are suspect, because they are copies of the cluster's side.
 */

/** The manifests, with the later backups of a cluster that has a mismatch marked as suspect. */
export function withSuspects(backups: readonly Backup[]): readonly Backup[] {
  const disputed = backups.filter(({ mismatch }) => mismatch !== undefined);
  return backups.map((backup) => {
    // Backup IDs sort by time, so this finds an earlier backup of the same cluster.
    const { mismatch } =
      disputed.find(
        ({ incarnation, backupId }) => incarnation === backup.incarnation && backupId < backup.backupId,
      ) ?? {};
    if (mismatch === undefined || backup.doubted !== undefined) return backup;
    const problem = `taken from a cluster that differed from its earlier backup at revision ${mismatch.revision}`;
    return { ...backup, doubted: { at: mismatch.at, problem } };
  });
}

export const withoutMismatch = ({ mismatch: _mismatch, ...backup }: Backup): Backup => backup;
