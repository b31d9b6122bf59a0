import { plural } from '../amounts.ts';
import type { Backup } from './backup.ts';
import { backupsOfDeletedMs, expiriesOfBackups, type RetentionPolicy } from './retention.ts';

/** The snapshots that expire sooner after a change of the policy, or after the deletion of their tenant. */
export function shortenedBy(
  backups: readonly Backup[],
  before: RetentionPolicy,
  after: RetentionPolicy | 'deletion',
  now: Date,
): Backup[] {
  const endsUnder = (policy: RetentionPolicy) => {
    const expiries = expiriesOfBackups(backups, policy, now);
    return ({ backupId }: Backup) =>
      Math.max(now.getTime(), new Date(expiries.get(backupId) ?? now).getTime());
  };
  const endAfterDeletion = ({ kept }: Backup) =>
    Math.max(now.getTime() + backupsOfDeletedMs, new Date(kept?.until ?? now).getTime());
  const oldEnd = endsUnder(before);
  const newEnd = after === 'deletion' ? endAfterDeletion : endsUnder(after);
  return backups.filter((backup) => newEnd(backup) < oldEnd(backup));
}

export function describeShortened(shortened: readonly Backup[]): string {
  const [oldest] = shortened.map(({ contentAt }) => contentAt.slice(0, 10)).sort();
  return `${plural(shortened.length, 'snapshot')} since ${oldest} will expire sooner`;
}
