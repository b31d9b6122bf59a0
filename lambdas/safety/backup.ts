// Rule S7, which protects backups. Like all safety rules, each function returns the reason for a refusal, or undefined.

import type { Backup } from '../../contracts/api/backups/backup.ts';
import { isKeptAt } from '../../contracts/api/backups/kept-at.ts';
import { backupsOfDeletedMs, retain } from '../../contracts/api/backups/retention.ts';
import { statusOf } from '../engine/observe/nanny-status.ts';
import { lastOf } from '../features/2-records/backup/catalogue/last.ts';
import { leftoversOf } from '../features/2-records/backup/catalogue/leftovers.ts';
import { keysOf } from '../features/2-records/backup/catalogue/pruning.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import type { Tombstone } from '../model/tombstone.ts';
import type { Rule } from './rule.ts';

/** S7: a member whose data is older than the existing backups takes no snapshot and ships no changes. */
export const currentSource: Rule = ({ step, tenant, observation }) => {
  if (step.kind !== 'begin-backup' && step.kind !== 'ship-changes') return undefined;
  const revision = statusOf(step.member, tenant, observation)?.self?.revision;
  if (revision === undefined) return `${step.member} does not report its revision`;
  const newest = step.kind === 'begin-backup' ? (lastOf(tenant)?.revision ?? 0) : step.afterRevision;
  return revision < newest
    ? `${step.member} is at revision ${revision}, but revision ${newest} of this cluster is already backed up`
    : undefined;
};

/** S7: only backups that retention has released are deleted, and never the newest or the newest verified one. */
export const keptStays: Rule = ({ step, tenant, observation, now }) => {
  if (step.kind !== 'prune-backups') return undefined;
  const { catalogue } = observation;
  if (catalogue === undefined) return 'the backups were not listed: nothing is deleted';
  const usable = catalogue.backups.filter(({ damaged }) => damaged === undefined);
  const newest = (some: typeof usable) => [...some].sort((a, b) => (a.contentAt < b.contentAt ? 1 : -1))[0];
  for (const one of [newest(usable), newest(usable.filter(({ proof }) => proof !== undefined))]) {
    if (one === undefined) continue;
    if (step.backupIds.includes(one.backupId) || step.keys.includes(one.key)) {
      return `${one.backupId} is the newest ${one.proof ? 'verified ' : ''}backup: it is never deleted`;
    }
  }
  const keptByOwner = whyKept(catalogue.backups, step, now);
  if (keptByOwner !== undefined) return keptByOwner;
  // Retention is computed again here. Besides what it drops, only snapshots that can never be restored may be deleted.
  const { drop } = retain(catalogue, tenant.spec, now);
  const leftovers = leftoversOf(catalogue, tenant, now);
  const deletableKeys = new Set([
    ...keysOf(drop.backups, catalogue.backups),
    ...[...drop.deltas, ...leftovers].map(({ key }) => key),
  ]);
  const neededKey = step.keys.find((key) => !deletableKeys.has(key));
  const neededId = step.backupIds.find((id) => !drop.backups.some(({ backupId }) => backupId === id));
  if (neededKey === undefined && neededId === undefined) return undefined;
  return `${neededKey ?? neededId} is kept: a restore point depends on it`;
};

/** S7: neither the object nor the manifest of a snapshot is deleted while its owner keeps it. */
export function whyKept(
  backups: readonly Backup[],
  { backupIds, keys }: { readonly backupIds: readonly string[]; readonly keys: readonly string[] },
  now: Date,
): string | undefined {
  const hit = backups.find(
    (each) => isKeptAt(each, now) && (backupIds.includes(each.backupId) || keys.includes(each.key)),
  );
  return hit && `${hit.backupId} is kept until ${hit.kept!.until}`;
}

/** S7: a deletion with a final backup removes the tenant only after a hibernation has saved it, or if it has no cluster. */
export const savedBeforeDeleted: Rule = ({ step, tenant: { operation, status } }) => {
  if (step.kind !== 'begin-removal') return undefined;
  if (operation?.kind !== 'delete') return 'no deletion was requested';
  return status.phase === 'hibernated' || status.phase === 'failed'
    ? undefined
    : 'the final backup has not been taken yet';
};

/**
 * S7 for a deleted tenant: its backups are deleted after five weeks, and only if no tenant with its name may use them.
 * @param tenant the tenant that has the name now
 * @returns why the backups must stay, or undefined if they may be deleted
 */
export function mayClear(
  tombstone: Tombstone,
  tenant: TenantRecord | undefined,
  cell: string,
  now: Date,
): string | undefined {
  if (tenant !== undefined && tenant.operation !== undefined) {
    return `the name has been reused, and the new tenant's ${tenant.operation.kind} may need them`;
  }
  if (tenant !== undefined && (tenant.firstIncarnation ?? 1) <= (tombstone.incarnations?.last ?? 0)) {
    return "the name has been reused, and the new tenant's incarnation numbers do not distinguish its backups from these";
  }
  if (tombstone.cell !== cell) return `they are in cell ${tombstone.cell}, and this is ${cell}`;
  return now.getTime() - Date.parse(tombstone.deletedAt) < backupsOfDeletedMs
    ? `it was deleted at ${tombstone.deletedAt}, and the retention period has not ended`
    : undefined;
}
