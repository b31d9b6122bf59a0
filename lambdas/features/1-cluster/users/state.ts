// Compares the users of the spec with those that a nanny has last confirmed.

import { fnv1a } from '../../../../contracts/lib/fnv1a.ts';
import { meaningOfUsers, type Permissions } from '../../../../contracts/spec/users.ts';
import type { UsersOrder, WantedUser } from '../../../../contracts/wire/users.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

/** A user may have a name such as `constructor`. */
const own = <T>(values: Readonly<Record<string, T>> | undefined, name: string): T | undefined =>
  values !== undefined && Object.hasOwn(values, name) ? values[name] : undefined;

export const permissionsOf = ({ spec }: TenantRecord, name: string): Permissions | undefined =>
  own(spec.users, name);

export const passwordOf = ({ users }: TenantRecord, name: string): string | undefined =>
  own(users?.passwords, name);

export const isRemoved = ({ users }: TenantRecord, name: string): boolean =>
  users?.removed?.includes(fnv1a(name)) ?? false;

export const isOffered = ({ users }: TenantRecord, name: string): boolean =>
  users?.offered?.includes(fnv1a(name)) ?? false;

export const isForeign = ({ users }: TenantRecord, name: string): boolean =>
  users?.foreign?.includes(fnv1a(name)) ?? false;

export const loginOf = (tenant: TenantRecord, name: string): number =>
  fnv1a(`${name} ${passwordOf(tenant, name) ?? ''}`);

export const digestOf = (tenant: TenantRecord): number =>
  fnv1a(JSON.stringify(meaningOfUsers(tenant.spec.users).map((user) => [user, loginOf(tenant, user.name)])));

/** Whether etcd has had this user and its password. */
export const hasReachedEtcd = (tenant: TenantRecord, name: string): boolean =>
  tenant.users?.applied?.logins.includes(loginOf(tenant, name)) ?? false;

/** Whether the current cluster has never been given the spec's users. Until then, it gets no DNS records. */
export function awaitsFirstUsers({ spec, users, incarnation }: TenantRecord): boolean {
  const hasAny = spec.auth === 'on' || Object.keys(spec.users).length > 0 || users !== undefined;
  return hasAny && users?.applied?.incarnation !== incarnation.number;
}

/** Whether etcd has the users and the state of authentication that the spec asks for. */
export function isApplied(tenant: TenantRecord): boolean {
  if (awaitsFirstUsers(tenant)) return false;
  const applied = tenant.users?.applied;
  return applied === undefined || (applied.digest === digestOf(tenant) && applied.auth === tenant.spec.auth);
}

/** etcd is changed only for a new cluster or a changed spec, so that nothing that root has taken away returns by itself. */
export function orderFor(tenant: TenantRecord): UsersOrder {
  const change = isApplied(tenant) ? 'check' : 'change';
  const mode = awaitsFirstUsers(tenant) ? 'first' : change;
  const users = meaningOfUsers(tenant.spec.users).map((user): WantedUser => {
    const passwordHash = passwordOf(tenant, user.name);
    return { ...user, state: stateOf(tenant, user.name), ...(passwordHash && { passwordHash }) };
  });
  // Authentication is turned off only on request. The data of an older or imported tenant may have it on.
  const { auth } = tenant.spec;
  const wasOn = tenant.users?.applied?.auth === 'on';
  const isSwitched = auth === 'on' ? !wasOn || mode === 'first' : wasOn;
  return { mode, users, ...(isSwitched && { auth }) };
}

function stateOf(tenant: TenantRecord, name: string): WantedUser['state'] {
  if (hasReachedEtcd(tenant, name)) return 'applied';
  return isOffered(tenant, name) ? 'offered' : 'new';
}
