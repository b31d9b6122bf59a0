import type { Backup } from '../backup.ts';

/**
 * The revision up to which two states of a tenant have the same writes. Every restore starts a branch, so a higher
 * revision need not include a lower one. A branch is known only for as long as the manifest of its initial state is kept.
 */
export function commonRevision(backups: readonly Backup[], a: number, b: number): number {
  const [lower, higher] = [Math.min(a, b), Math.max(a, b)];
  const [branch] = backups
    .filter(({ revision, madeOf }) => madeOf !== undefined && lower < revision && revision <= higher)
    .sort((x, y) => y.revision - x.revision);
  return branch === undefined ? lower : commonRevision(backups, lower, branch.madeOf!.revision);
}
