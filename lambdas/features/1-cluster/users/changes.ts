import { fnv1a } from '../../../../contracts/lib/fnv1a.ts';
import type { Permissions, Users } from '../../../../contracts/spec/users.ts';
import type { UsersAnswer } from '../../../../contracts/wire/users.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { maxRemembered, type UsersState } from '../../../model/record/users.ts';
import { digestOf, isOffered, loginOf } from './state.ts';

/** Empty lists are left out of the record. */
function withState(tenant: TenantRecord, change: UsersState): TenantRecord {
  const parts = Object.entries({ ...tenant.users, ...change });
  const users = Object.fromEntries(parts.filter(([, part]) => Object.keys(part).length > 0));
  return { ...tenant, users };
}

/** Each change makes the descriptor due, and is no work on the members. */
function withSpec(tenant: TenantRecord, change: Partial<TenantRecord['spec']>): TenantRecord {
  const generation = tenant.generation + 1;
  const isSettled = tenant.observedGeneration === tenant.generation;
  const observedGeneration = isSettled ? generation : tenant.observedGeneration;
  return { ...tenant, spec: { ...tenant.spec, ...change }, generation, observedGeneration };
}

const remembering = (hashes: readonly number[] = [], names: readonly string[]): number[] =>
  [...new Set([...hashes, ...names.map(fnv1a)])].slice(-maxRemembered);

function forgetting(hashes: readonly number[] = [], names: readonly string[]): number[] {
  const unwanted = new Set(names.map(fnv1a));
  return hashes.filter((hash) => !unwanted.has(hash));
}

/** Follows a change of the spec's users: those that have left it lose their password, and count as removed. */
export function withRemovalsNoted(tenant: TenantRecord, before: Users): TenantRecord {
  const isListed = (name: string) => Object.hasOwn(tenant.spec.users, name);
  const listed = Object.keys(tenant.spec.users);
  const { passwords = {}, offered, removed, foreign } = tenant.users ?? {};
  const gone = Object.keys(before).filter((name) => !isListed(name));
  return withState(tenant, {
    passwords: Object.fromEntries(Object.entries(passwords).filter(([name]) => isListed(name))),
    offered: forgetting(offered, gone),
    removed: forgetting(remembering(removed, gone), listed),
    foreign: forgetting(foreign, listed),
  });
}

export type UserChange = Permissions & { readonly passwordHash?: string | undefined };

/** Sets the permissions of these users, and the passwords that are given. Null removes a user. */
export function withUsers(
  tenant: TenantRecord,
  changes: Readonly<Record<string, UserChange | null>>,
): TenantRecord {
  const users = new Map(Object.entries(tenant.spec.users));
  const passwords = new Map(Object.entries(tenant.users?.passwords ?? {}));
  for (const [name, change] of Object.entries(changes)) {
    if (change === null) {
      users.delete(name);
      continue;
    }
    const { passwordHash, ...permissions } = change;
    users.set(name, permissions);
    if (passwordHash !== undefined) passwords.set(name, passwordHash);
  }
  const changed = withSpec(tenant, { users: Object.fromEntries(users) });
  const offered = forgetting(tenant.users?.offered, Object.keys(changes));
  const next = withState(changed, { passwords: Object.fromEntries(passwords), offered });
  return withRemovalsNoted(next, tenant.spec.users);
}

/** These users of the spec were added because of their certificates, and must not replace those that others have made. */
export const withOffered = (tenant: TenantRecord, names: readonly string[]): TenantRecord =>
  withState(tenant, { offered: remembering(tenant.users?.offered, names) });

export const withWaiting = (tenant: TenantRecord, operationId: string, now: Date): TenantRecord =>
  withState(tenant, {
    waiting: [...(tenant.users?.waiting ?? []), { operationId, since: now.toISOString() }],
  });

export const withoutWaiting = (tenant: TenantRecord, operationIds: readonly string[]): TenantRecord =>
  withState(tenant, {
    waiting: (tenant.users?.waiting ?? []).filter(({ operationId }) => !operationIds.includes(operationId)),
  });

/**
 * Records a nanny's answer. The spec follows what root has done in etcd itself.
 * @param ordered the record from which the order was made
 */
export function withAnswer(stored: TenantRecord, ordered: TenantRecord, answer: UsersAnswer): TenantRecord {
  const { auth, authRevision, deleted } = answer;
  const foreign = answer.foreign.filter((name) => isOffered(stored, name));
  const dropped = Object.fromEntries([...deleted, ...foreign].map((name) => [name, null]));
  const hasDropped = Object.keys(dropped).length > 0;
  const inEtcd = hasDropped ? withUsers(ordered, dropped) : ordered;
  const names = Object.keys(inEtcd.spec.users);

  let next = hasDropped ? withUsers(stored, dropped) : stored;
  if (stored.spec.auth === ordered.spec.auth && auth !== stored.spec.auth) next = withSpec(next, { auth });
  return withState(next, {
    offered: forgetting(next.users?.offered, names),
    removed: forgetting(next.users?.removed, foreign),
    foreign: remembering(next.users?.foreign, foreign),
    applied: {
      incarnation: ordered.incarnation.number,
      digest: digestOf(inEtcd),
      logins: names.map((name) => loginOf(inEtcd, name)),
      auth,
      authRevision,
    },
  });
}
