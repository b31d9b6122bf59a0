// Compares the users of the spec with those that a nanny has last confirmed.

import { fnv1a } from '../../../../contracts/lib/fnv1a.ts';
import { meaningOfUsers, type Permissions } from '../../../../contracts/spec/users.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import type { OtherAccess, UserRequest } from '../../../model/record/users.ts';

/** A user may have a name such as `constructor`. */
const own = <T>(values: Readonly<Record<string, T>> | undefined, name: string): T | undefined =>
  values !== undefined && Object.hasOwn(values, name) ? values[name] : undefined;

export const permissionsOf = ({ spec }: TenantRecord, name: string): Permissions | undefined =>
  own(spec.users, name);

export const passwordOf = ({ users }: TenantRecord, name: string): string | undefined =>
  own(users?.passwords, name);

export const otherAccessOf = ({ users }: TenantRecord, name: string): OtherAccess | undefined =>
  users?.applied?.others?.find((each) => each.name === name);

export const isRemoved = ({ users }: TenantRecord, name: string): boolean =>
  users?.removed?.includes(fnv1a(name)) ?? false;

export const isForeign = ({ users }: TenantRecord, name: string): boolean =>
  users?.foreign?.includes(fnv1a(name)) ?? false;

export const loginOf = (tenant: TenantRecord, name: string): number =>
  fnv1a(`${name} ${passwordOf(tenant, name) ?? ''}`);

export const digestOf = (tenant: TenantRecord): number =>
  fnv1a(JSON.stringify(meaningOfUsers(tenant.spec.users).map((user) => [user, loginOf(tenant, user.name)])));

/** Whether etcd has had this user and its password. */
export const hasReachedEtcd = (tenant: TenantRecord, name: string): boolean =>
  tenant.users?.applied?.logins.includes(loginOf(tenant, name)) ?? false;

/** Whether a first password makes etcd create this user again. Release 0.8 made all users without a password like that. */
export function isWithoutLogin(tenant: TenantRecord, name: string): boolean {
  const known = tenant.users?.applied?.withoutLogin;
  return (
    known?.includes(fnv1a(name)) ?? (passwordOf(tenant, name) === undefined && hasReachedEtcd(tenant, name))
  );
}

/** The requests that have not reached etcd. The users of a new tenant, and changes by release 0.8, are only in the spec. */
export function requestsOf(tenant: TenantRecord): readonly UserRequest[] {
  const { requests, applied } = tenant.users ?? {};
  if (requests !== undefined || applied?.digest === digestOf(tenant)) return requests ?? [];
  return Object.keys(tenant.spec.users).map((name) => {
    if (hasReachedEtcd(tenant, name)) return { name, sequence: 0, writes: ['permissions'] };
    const password = passwordOf(tenant, name) === undefined ? [] : (['password'] as const);
    return { name, sequence: 0, writes: ['permissions', 'roles', ...password] };
  });
}

/** Authentication is turned off only on request. The data of a new tenant may have it on. */
export const isSwitchRequested = ({ spec, users }: TenantRecord): boolean =>
  users?.authRequest !== undefined || spec.auth !== (users?.applied?.auth ?? 'off');

export function hasRequests(tenant: TenantRecord): boolean {
  const { applied } = tenant.users ?? {};
  const differs = applied !== undefined && applied.digest !== digestOf(tenant);
  return differs || requestsOf(tenant).length > 0 || isSwitchRequested(tenant);
}

/** Whether the current cluster has not been seen with the spec's users. Until then, it gets no DNS records. */
export function awaitsFirstUsers({ spec, users, incarnation }: TenantRecord): boolean {
  const hasAny = spec.auth === 'on' || Object.keys(spec.users).length > 0 || users !== undefined;
  return hasAny && users?.applied?.incarnation !== incarnation.number;
}

/** Whether etcd has the users and the state of authentication that the spec asks for. */
export const isApplied = (tenant: TenantRecord): boolean => !awaitsFirstUsers(tenant) && !hasRequests(tenant);
