import type { TenantRecord } from '../../../model/record/tenant.ts';
import type { UsersState } from '../../../model/record/users.ts';
import type { Tombstone } from '../../../model/tombstone.ts';
import { withDeferred } from '../../1-cluster/operations/deferred.ts';
import { withAccessRequested } from '../../1-cluster/users/changes.ts';
import type { Descriptor } from '../../2-records/backup/descriptor.ts';

/**
 * The part `users` of a deleted tenant. A tombstone of release 0.8 lacks it, but the descriptor has it until another tenant
 * gets the name. The descriptor may lack the last changes of the spec, which then count as requests.
 */
export function lastUsersOf(
  { id, spec, users }: Pick<Tombstone, 'id' | 'spec' | 'users'>,
  descriptor: Descriptor | undefined,
): UsersState | undefined {
  const described = descriptor?.tenant;
  if (users !== undefined || spec === undefined || described?.users === undefined || described.id !== id)
    return users;
  return withAccessRequested({ ...described, spec }, described).users;
}

/** The descriptor's record. If that tenant is deleted, its tombstone has the last spec and users. */
export function lastRecordIn(descriptor: Descriptor): TenantRecord {
  const { tenant, tombstones } = descriptor;
  const tombstone = tombstones.find(({ id }) => id === tenant.id);
  if (tombstone?.spec === undefined) return tenant;
  const last = { spec: tombstone.spec, users: lastUsersOf(tombstone, descriptor) };
  return { ...withDeferred(tenant, []), ...last };
}
