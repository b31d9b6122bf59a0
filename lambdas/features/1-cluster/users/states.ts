// The states of an etcd user, and what moves it from one to another.
//
// A user has one owner at a time. While a request for it is under way, the request owns the parts that it names, and
// they are written to etcd. At all other times etcd owns it: nothing is written, and the record follows what root does.

import { fnv1a } from '../../../../contracts/lib/fnv1a.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { permissionsOf, requestsOf } from './state.ts';

export type UserState =
  /** Nothing is known of the name. */
  | 'unknown'
  /** It is to be created, unless etcd has a user of this name. */
  | 'offered'
  /** A request for its permissions or password has not reached etcd. */
  | 'requested'
  /** It is in the spec and in etcd. */
  | 'managed'
  /** It was made in etcd, and is not in the spec. */
  | 'foreign'
  /** Its removal has not reached etcd. */
  | 'leaving'
  /** Only a request that names it creates it again. */
  | 'removed';

export type UserEvent =
  /** A certificate, or a request that states no permissions, asks for the user unless there is one. */
  | 'offer'
  /** A request or a declaration gives it permissions or a password. */
  | 'set'
  /** A request or a declaration removes it. */
  | 'remove'
  /** etcd has it, with its own role. An answer counts only if its order had the user's last request. */
  | 'found'
  /** etcd has it, without that role. */
  | 'foundAlone'
  /** etcd lacks it. */
  | 'missing';

/** An event that a row omits leaves the state as it is. */
const transitions: Readonly<Record<UserState, Partial<Record<UserEvent, UserState>>>> = {
  unknown: {
    offer: 'offered',
    set: 'requested',
    remove: 'leaving',
    found: 'managed',
    foundAlone: 'foreign',
  },
  offered: {
    set: 'requested',
    remove: 'leaving',
    found: 'managed',
    foundAlone: 'foreign',
    missing: 'removed',
  },
  requested: { remove: 'leaving', found: 'managed', foundAlone: 'managed', missing: 'removed' },
  managed: { offer: 'requested', set: 'requested', remove: 'leaving', missing: 'removed' },
  foreign: { set: 'requested', remove: 'leaving', found: 'managed' },
  leaving: { set: 'requested', found: 'managed', foundAlone: 'foreign', missing: 'removed' },
  removed: { set: 'requested', remove: 'leaving', found: 'managed', foundAlone: 'foreign' },
};

export const stateAfter = (state: UserState, event: UserEvent): UserState =>
  transitions[state][event] ?? state;

export const isInSpec = (state: UserState): boolean => ['offered', 'requested', 'managed'].includes(state);

/** @returns a function that gives the state of a user in this record */
export function statesIn(tenant: TenantRecord): (name: string) => UserState {
  const { offered, removed, foreign } = tenant.users ?? {};
  const requested = new Set(requestsOf(tenant).map(({ name }) => name));
  return (name) => {
    const isIn = (hashes: readonly number[] = []) => hashes.includes(fnv1a(name));
    if (permissionsOf(tenant, name) !== undefined) {
      if (!requested.has(name)) return 'managed';
      return isIn(offered) ? 'offered' : 'requested';
    }
    if (requested.has(name)) return 'leaving';
    if (isIn(removed)) return 'removed';
    return isIn(foreign) ? 'foreign' : 'unknown';
  };
}

export const stateOf = (tenant: TenantRecord, name: string): UserState => statesIn(tenant)(name);
