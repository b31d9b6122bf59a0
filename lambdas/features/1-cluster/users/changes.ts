// Records the requests for etcd's users. answer.ts records what became of them.

import { grantsFor, losesReading } from '../../../../contracts/etcd/users.ts';
import { fnv1a } from '../../../../contracts/lib/fnv1a.ts';
import { isSameValue } from '../../../../contracts/lib/same-value.ts';
import { meaningOfPermissions, type Permissions } from '../../../../contracts/spec/users.ts';
import type { UserPart } from '../../../../contracts/wire/users.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import type { UserRequest, UsersState } from '../../../model/record/users.ts';
import { isRemoved, isWithoutLogin, otherAccessOf, passwordOf, permissionsOf, requestsOf } from './state.ts';
import { stateAfter, statesIn, type UserState } from './states.ts';
import { type StoredUser, withState, withStoredUsers } from './store.ts';

/** With `permissions`, the user gets exactly these and loses its other roles. Without, it keeps both. */
export interface UserChange {
  readonly permissions?: Permissions | undefined;
  /** Instead of `permissions`: the user gains these. */
  readonly adds?: Permissions | undefined;
  /** The change holds only if root has made no user of this name. */
  readonly isOffer?: boolean;
  readonly passwordHash?: string | undefined;
}

/** Null removes a user. */
export type UserChanges = Readonly<Record<string, UserChange | null>>;

export function withUsers(tenant: TenantRecord, changes: UserChanges): TenantRecord {
  const sequence = (tenant.users?.sequence ?? 0) + 1;
  const stateOf = statesIn(tenant);
  const requests = new Map<string, UserRequest>(requestsOf(tenant).map((each) => [each.name, each]));
  const stored = new Map<string, StoredUser>();
  for (const [name, change] of Object.entries(changes)) {
    const state = stateOf(name);
    const held = permissionsOf(tenant, name);
    requests.set(name, {
      name,
      sequence,
      ...merged(requests.get(name), change, partsOf(tenant, name, state, change)),
    });
    stored.set(name, {
      state: stateAfter(state, change === null ? 'remove' : change.isOffer ? 'offer' : 'set'),
      permissions: change?.permissions ?? (change?.adds ? sumOf(held, change.adds) : held),
      passwordHash: change?.passwordHash ?? passwordOf(tenant, name),
    });
  }
  const isLoss = Object.entries(changes).some(([name, change]) => takesReadingAway(tenant, name, change));
  const noted = { sequence, requests: [...requests.values()], ...(isLoss && { loss: sequence }) };
  return withState(withStoredUsers(tenant, stored), noted);
}

function merged(earlier: UserRequest | undefined, change: UserChange | null, parts: readonly UserPart[]) {
  if (change === null) return { writes: [] };
  const kept = change.permissions ? undefined : earlier?.adds;
  const adds = change.adds ? sumOf(kept, change.adds) : kept;
  return { writes: [...new Set([...(earlier?.writes ?? []), ...parts])], ...(adds && { adds }) };
}

function sumOf(one: Permissions = {}, other: Permissions): Permissions {
  const both = (access: keyof Permissions) => [
    ...new Set([...(one[access] ?? []), ...(other[access] ?? [])]),
  ];
  const [read, write] = [both('read'), both('write')];
  return { ...(write.length > 0 && { write }), ...(read.length > 0 && { read }) };
}

function partsOf(
  tenant: TenantRecord,
  name: string,
  state: UserState,
  change: UserChange | null,
): UserPart[] {
  const { permissions, adds, passwordHash } = change ?? {};
  // Writing the permissions also completes a user that is created again, if that is interrupted.
  const isCreated =
    permissionsOf(tenant, name) === undefined || (passwordHash && isWithoutLogin(tenant, name));
  // etcd may still have a removed user, whose password and roles must not return.
  const isReplaced = state === 'leaving';
  // Root may just have given the user a password.
  const password: UserPart = change?.isOffer && state !== 'unknown' ? 'firstPassword' : 'password';
  return [
    ...(permissions || isCreated ? (['permissions'] as const) : []),
    ...(adds ? (['additions'] as const) : []),
    ...(permissions || isReplaced ? (['roles'] as const) : []),
    ...(passwordHash || isReplaced ? [password] : []),
  ];
}

/** Whether a watch that the change would refuse may be open. A repeated request must wait for the same watches. */
function takesReadingAway(tenant: TenantRecord, name: string, change: UserChange | null): boolean {
  if (tenant.spec.auth === 'off') return false;
  if (tenant.users?.openWatches?.users.includes(fnv1a(name))) return true;
  // Root may have deleted the user, which has ended none of its watches.
  if (change === null && isRemoved(tenant, name)) return true;
  const held = grantsFor(permissionsOf(tenant, name) ?? {});
  const hasOthers = (otherAccessOf(tenant, name)?.access.length ?? 0) > 0;
  const password = passwordOf(tenant, name);
  const isOwn = permissionsOf(tenant, name) !== undefined;
  // The password of a user that was made in etcd is unknown.
  const replacesPassword =
    change?.passwordHash !== undefined &&
    change.passwordHash !== password &&
    (password !== undefined || !isOwn);
  if (change === null || replacesPassword) return hasOthers || held.length > 0;
  return change.permissions !== undefined && (hasOthers || losesReading(held, grantsFor(change.permissions)));
}

/**
 * Records the requests that a change of `spec.users` or `spec.auth` makes.
 * @param named.auth the request names `auth`, so etcd gets it even if the spec had it already
 */
export function withAccessRequested(
  after: TenantRecord,
  before: TenantRecord,
  named: { readonly auth?: boolean } = {},
): TenantRecord {
  const names = new Set([...Object.keys(before.spec.users), ...Object.keys(after.spec.users)]);
  const changes = [...names].flatMap((name): [string, UserChange | null][] => {
    const [old, permissions] = [permissionsOf(before, name), permissionsOf(after, name)];
    if (permissions === undefined) return [[name, null]];
    const isSame = old && isSameValue(meaningOfPermissions(old), meaningOfPermissions(permissions));
    return isSame ? [] : [[name, { permissions }]];
  });
  const former = { ...after, spec: { ...after.spec, users: before.spec.users } };
  const { users } = withUsers(former, Object.fromEntries(changes));
  const next = { ...after, users };
  const isSwitched = named.auth || after.spec.auth !== before.spec.auth;
  return isSwitched ? withState(next, { authRequest: users?.sequence }) : next;
}

export function withWaiting(tenant: TenantRecord, operationId: string, now: Date): TenantRecord {
  const { waiting = [], sequence } = tenant.users ?? {};
  const entry = { operationId, since: now.toISOString(), ...(sequence !== undefined && { sequence }) };
  return withState(tenant, { waiting: [...waiting, entry] });
}

/** The users of a record whose cluster begins with this tenant's data. What concerned the running cluster stays behind. */
export function inheritedUsers(state: UsersState | undefined): UsersState | undefined {
  if (state === undefined) return undefined;
  const {
    waiting: _waiting,
    loss: _loss,
    openWatches: _watches,
    checked: _checked,
    applied,
    ...kept
  } = state;
  return { ...kept, ...(applied && { applied: { ...applied, incarnation: 0 } }) };
}
