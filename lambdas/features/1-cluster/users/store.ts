// How the states of users are stored in the spec and in the record's part `users`.

import { fnv1a } from '../../../../contracts/lib/fnv1a.ts';
import type { Permissions } from '../../../../contracts/spec/users.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { maxRemembered, type UsersState } from '../../../model/record/users.ts';
import { isInSpec, type UserState } from './states.ts';

const isEmpty = (part: unknown): boolean =>
  part === undefined || (typeof part === 'object' && Object.keys(part ?? {}).length === 0);

/** Empty parts are left out of the record. */
export function withState(tenant: TenantRecord, change: UsersState): TenantRecord {
  const parts = Object.entries({ ...tenant.users, ...change });
  return { ...tenant, users: Object.fromEntries(parts.filter(([, part]) => !isEmpty(part))) };
}

/** Each change makes the descriptor due, and is no work on the members. */
export function withSpec(tenant: TenantRecord, change: Partial<TenantRecord['spec']>): TenantRecord {
  const generation = tenant.generation + 1;
  const isSettled = tenant.observedGeneration === tenant.generation;
  const observedGeneration = isSettled ? generation : tenant.observedGeneration;
  return { ...tenant, spec: { ...tenant.spec, ...change }, generation, observedGeneration };
}

export const remembering = (hashes: readonly number[] = [], names: readonly string[]): number[] =>
  [...new Set([...hashes, ...names.map(fnv1a)])].slice(-maxRemembered);

/** The permissions and the password count only in the states of the spec. */
export interface StoredUser {
  readonly state: UserState;
  readonly permissions?: Permissions | undefined;
  readonly passwordHash?: string | undefined;
}

export function withStoredUsers(
  tenant: TenantRecord,
  changed: ReadonlyMap<string, StoredUser>,
): TenantRecord {
  if (changed.size === 0) return tenant;
  const { offered, removed, foreign, declared } = tenant.users ?? {};
  const users = new Map(Object.entries(tenant.spec.users));
  const passwords = new Map(Object.entries(tenant.users?.passwords ?? {}));
  for (const [name, { state, permissions = {}, passwordHash }] of changed) {
    if (isInSpec(state)) users.set(name, permissions);
    else users.delete(name);
    if (isInSpec(state) && passwordHash !== undefined) passwords.set(name, passwordHash);
    else passwords.delete(name);
  }
  const namesIn = (isMeant: (state: UserState) => boolean) =>
    [...changed].flatMap(([name, { state }]) => (isMeant(state) ? name : []));
  const without = (hashes: readonly number[] = [], names: readonly string[]) => {
    const unwanted = new Set(names.map(fnv1a));
    return hashes.filter((hash) => !unwanted.has(hash));
  };
  const listOf = (hashes: readonly number[] | undefined, states: readonly UserState[]) =>
    remembering(
      without(hashes, [...changed.keys()]),
      namesIn((state) => states.includes(state)),
    );
  return withState(withSpec(tenant, { users: Object.fromEntries(users) }), {
    passwords: Object.fromEntries(passwords),
    offered: listOf(offered, ['offered']),
    removed: listOf(removed, ['leaving', 'removed']),
    foreign: listOf(foreign, ['foreign']),
    declared: without(
      declared,
      namesIn((state) => !isInSpec(state)),
    ),
  });
}
