// A new cluster has the data of the restore point, but the tenant's newest users, roles, passwords and state of
// authentication. Otherwise a restore would give back access that has been taken away.

import { type Backup, isInitialState } from '../../../../../contracts/api/backups/backup.ts';
import type { Catalogue } from '../../../../../contracts/api/backups/catalogue.ts';
import type { Pin } from '../../../../../contracts/api/restore/pin.ts';
import { disputeOf } from '../../../../model/record/consistency.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { lastOf } from '../../backup/catalogue/last.ts';
import { usableSnapshots } from '../../backup/plan/choice.ts';
import { hasNewerUsers, newestUsers } from '../../backup/plan/users.ts';
import { isLive } from './delivery.ts';

const newestFirst = (catalogue: Catalogue): Backup[] =>
  usableSnapshots(catalogue).sort(
    (a, b) =>
      b.incarnation - a.incarnation ||
      Number(isInitialState(a)) - Number(isInitialState(b)) ||
      b.backupId.localeCompare(a.backupId),
  );

/** The newest full snapshot that is not suspect, unless the pinned one is newer. */
const sourceOfUsers = (pin: Pin, catalogue: Catalogue): Backup | undefined =>
  newestFirst(catalogue).find(({ backupId, doubted }) => backupId === pin.backupId || doubted === undefined);

export function withNewestUsers({ users: _users, ...pin }: Pin, catalogue: Catalogue): Pin {
  const source = sourceOfUsers(pin, catalogue);
  if (source === undefined || source.key === pin.key) return pin;
  const { backupId, key, sha256, bytes } = source;
  return { ...pin, users: { backupId, key, sha256, bytes } };
}

export type UsersDelivery =
  /** A snapshot has the users that the cluster had when the restore was requested. */
  | { readonly kind: 'current' }
  /** The cluster has to take a snapshot first. */
  | { readonly kind: 'unsaved' }
  /** The cluster cannot say, or cannot save, what has changed since this time. */
  | { readonly kind: 'as-of'; readonly at: string };

/** @param tenant the record of the tenant that the backups belong to; undefined if it is deleted or out of reach */
export function usersDeliveryOf(
  pin: Pin,
  catalogue: Catalogue,
  tenant: TenantRecord | undefined,
  requestedAt: string,
): UsersDelivery {
  const source = sourceOfUsers(pin, catalogue);
  const asOf = { kind: 'as-of', at: source?.contentAt ?? pin.contentAt } as const;
  // While the members' data differs, new snapshots are suspect, and a restore may be the only repair.
  if (tenant === undefined || !isLive(tenant) || disputeOf(tenant) !== undefined) return asOf;
  const startedAt = source?.startedAt ?? '';
  const last = lastOf(tenant);
  // The record knows the users of the last snapshot only, which may be damaged or suspect.
  const saved = last !== undefined && startedAt >= last.startedAt ? last : undefined;
  const isSaved = startedAt >= requestedAt || !hasNewerUsers(newestUsers(tenant), saved);
  return { kind: isSaved ? 'current' : 'unsaved' };
}

/** The backup whose manifest records damage to this object of the pin. */
export const backupIdOf = ({ backupId, users }: Pin, key: string | undefined): string =>
  users !== undefined && users.key === key ? users.backupId : backupId;
