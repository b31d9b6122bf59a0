import type { Backup } from '../../../../../contracts/api/backups/backup.ts';
import type { Catalogue } from '../../../../../contracts/api/backups/catalogue.ts';
import type { DeltaSpan } from '../../../../engine/observe/observation.ts';

/** Besides the oldest deltas, `retain` needs those after the last usable full snapshot of each incarnation. */
export function spansToRetain({ backups }: Catalogue): DeltaSpan[] {
  const last = new Map<number, number>();
  for (const { incarnation, revision, damaged } of backups) {
    if (damaged === undefined) last.set(incarnation, Math.max(revision, last.get(incarnation) ?? 0));
  }
  return [...last].map(([incarnation, after]) => ({ incarnation, after }));
}

/**
 * The keys to delete with these backups. An object that another manifest still names is kept: a woken tenant starts
 * from its last backup.
 */
export function keysOf(dropped: readonly Backup[], all: readonly Backup[]): string[] {
  const gone = new Set(dropped.map(({ backupId }) => backupId));
  const needed = new Set(all.filter(({ backupId }) => !gone.has(backupId)).map(({ key }) => key));
  return [...new Set(dropped.map(({ key }) => key))].filter((key) => !needed.has(key));
}
