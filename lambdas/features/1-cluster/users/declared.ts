// A declaration is the field `users` of a request's spec. It owns the users that it lists, and removes no others.

import { fnv1a } from '../../../../contracts/lib/fnv1a.ts';
import type { Users } from '../../../../contracts/spec/users.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

/** The names of the users that the last declaration has listed, and that still exist. */
export const declaredUsers = ({ spec, users }: TenantRecord): string[] =>
  Object.keys(spec.users)
    .filter((name) => users?.declared?.includes(fnv1a(name)))
    .sort();

/** All users of the tenant after a declaration. */
export function usersAfter(tenant: TenantRecord, listed: Users): Users {
  const declared = declaredUsers(tenant);
  const others = Object.entries(tenant.spec.users).filter(([name]) => !declared.includes(name));
  return { ...Object.fromEntries(others), ...listed };
}

/** The existing users that a declaration lists for the first time. */
export function adoptedUsers(tenant: TenantRecord, listed: readonly string[]): string[] {
  const declared = declaredUsers(tenant);
  return listed.filter((name) => Object.hasOwn(tenant.spec.users, name) && !declared.includes(name));
}

export function withDeclared(tenant: TenantRecord, listed: Users): TenantRecord {
  const { declared: before, ...others } = tenant.users ?? {};
  const declared = Object.keys(listed).map(fnv1a);
  if (declared.length > 0) return { ...tenant, users: { ...others, declared } };
  return before === undefined ? tenant : { ...tenant, users: others };
}
