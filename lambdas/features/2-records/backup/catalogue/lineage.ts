import type { Backup } from '../../../../../contracts/api/backups/backup.ts';

/**
 * The revision up to which two states of a tenant, at revisions `a` and `b`, have the same writes.
 *
 * Every restore starts a branch, so a higher revision need not include a lower one. If a restore to revision 500 started
 * a cluster at revision 2000, the states at 900 and 2100 have only the writes up to 500 in common. A branch is known only
 * for as long as the manifest of its initial state (the one with `madeOf`) is kept.
 */
export function commonRevision(backups: readonly Backup[], a: number, b: number): number {
  const [lower, higher] = [Math.min(a, b), Math.max(a, b)];
  const [branch] = backups
    .filter(({ revision, madeOf }) => madeOf !== undefined && lower < revision && revision <= higher)
    .sort((x, y) => y.revision - x.revision);
  return branch === undefined ? lower : commonRevision(backups, lower, branch.madeOf!.revision);
}
