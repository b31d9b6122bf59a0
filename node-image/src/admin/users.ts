// Writes the parts of etcd's users that an order names, and reports what etcd then has.
//
// etcd refuses the requests that are in flight during any change of a user or a role (`isOpPermitted` in
// server/auth/store.go), so only differences are written.

import { randomUUID } from 'node:crypto';
import {
  type EtcdUser,
  type EtcdUsers,
  type Grant,
  grantsFor,
  grantsIn,
  grantTypes,
  isSameGrant,
  isSameRange,
  losesReading,
  marks,
  ownRoleOf,
  ownRolePrefix,
} from '../../../contracts/etcd/users.ts';
import { rootUser } from '../../../contracts/spec/users.ts';
import {
  type UserPart,
  type UsersAnswer,
  type UsersOrder,
  type WantedUser,
  writesOf,
} from '../../../contracts/wire/users.ts';
import type { AuthStore, StoredAuth } from './auth-store.ts';

/** No password matches it, because it is no bcrypt hash. */
const noPassword = '*';
const isPassword = (hash: string): boolean => hash !== '' && hash !== noPassword;
/** The control plane reads answers of up to 1 MiB. */
const maxFoundLength = 500_000;

interface Planned extends WantedUser {
  readonly writes: UserPart[];
  readonly existing: EtcdUser | undefined;
  /** The grants of its own role, if that exists. */
  readonly held: readonly Grant[] | undefined;
  /** The grants that this role is to have. Undefined if it stays as it is. */
  readonly grants: readonly Grant[] | undefined;
}

/** A repeated order changes nothing, and one that was interrupted can be repeated. @throws EtcdError, TransientError */
export async function applyUsers(etcd: AuthStore, order: UsersOrder): Promise<UsersAnswer> {
  const before = await etcd.stored();
  const isCheck = order.mode === 'check';
  if (!isCheck && order.keep) await takeAwayOthers(etcd, before, order, new Set(order.keep));
  const start = order.keep ? await etcd.stored() : before;
  const users = order.users.map((user) => planned(user, order, start));
  const foreign = users.filter(({ state, existing, held }) => state === 'offered' && existing && !held);
  const deleted = users.filter(({ existing, writes }) => !existing && !writes.includes('permissions'));
  const wanted = users.filter((user) => !deleted.includes(user) && !foreign.includes(user));
  if (!isCheck) await write(etcd, start, wanted, order);
  const after = isCheck ? before : await etcd.stored();
  const { isAuthEnabled, authRevision, ...found } = after;
  // A recovery in this task may have lowered the revision.
  etcd.lossRevision = hasTakenAway(before, after)
    ? authRevision
    : Math.min(etcd.lossRevision ?? 0, before.authRevision);
  return {
    auth: isAuthEnabled ? 'on' : 'off',
    authRevision,
    deleted: deleted.map(({ name }) => name),
    foreign: foreign.map(({ name }) => name),
    ...(JSON.stringify(found).length <= maxFoundLength && { found }),
    lossRevision: etcd.lossRevision,
  };
}

async function write(etcd: AuthStore, start: StoredAuth, wanted: readonly Planned[], order: UsersOrder) {
  await removeUsers(etcd, start, wanted, order.remove);
  await all(wanted.map((user) => putRole(etcd, user)));
  // One at a time, because etcd computes a bcrypt hash for each new user.
  for (const user of wanted) await putUser(etcd, user);
  // Last, so that no client finds authentication on and its user missing.
  if (order.auth === 'on' && !start.isAuthEnabled) await enable(etcd, start);
  if (order.auth === 'off' && start.isAuthEnabled) await etcd.call('authDisable', {});
}

function planned(user: WantedUser, { mode }: UsersOrder, { users, roles }: EtcdUsers): Planned {
  const existing = users.find(({ name }) => name === user.name);
  const held = roles.find(({ name }) => name === ownRoleOf(user.name))?.grants;
  const writes = writesOf(user, mode, existing !== undefined, held !== undefined);
  const effective = existing?.roles.includes(ownRoleOf(user.name)) ? held : [];
  const added = writes.includes('additions') ? withAdded(effective, grantsFor(user.adds ?? {})) : undefined;
  return {
    ...user,
    existing,
    held,
    writes,
    grants: writes.includes('permissions') ? grantsFor(user) : added,
  };
}

/** A role has one grant for each range. */
function withAdded(held: readonly Grant[] = [], added: readonly Grant[]): Grant[] {
  const combined = added.map((grant) => {
    const differs = held.some((other) => isSameRange(grant, other) && other.type !== grant.type);
    return differs ? { ...grant, type: grantTypes.readWrite } : grant;
  });
  return [...held.filter((grant) => !added.some((other) => isSameRange(grant, other))), ...combined];
}

/** Unlike `Promise.all`, it leaves no change running after a failure. */
async function all(changes: readonly Promise<unknown>[]): Promise<void> {
  await Promise.allSettled(changes);
  await Promise.all(changes);
}

async function removeUsers(
  etcd: AuthStore,
  { users, roles }: EtcdUsers,
  wanted: readonly Planned[],
  named: readonly string[] = [],
): Promise<void> {
  const wantedRoles = new Set(wanted.map(({ name }) => ownRoleOf(name)));
  const isUnwanted = (role: string) => role.startsWith(ownRolePrefix) && !wantedRoles.has(role);
  const leaving = users.filter(
    ({ name, roles: held }) =>
      named.includes(name) || (held.includes(ownRoleOf(name)) && isUnwanted(ownRoleOf(name))),
  );
  await all(leaving.map(({ name }) => etcd.call('userDelete', { name })));
  await all(
    roles.filter(({ name }) => isUnwanted(name)).map(({ name }) => etcd.call('roleDelete', { name })),
  );
}

const rangeOf = ({ key, rangeEnd }: Grant) => ({
  key: Buffer.from(key, 'latin1'),
  rangeEnd: Buffer.from(rangeEnd, 'latin1'),
});

/** Grants before it revokes, so that a key in both the old and the new prefixes stays accessible. */
async function putRole(etcd: AuthStore, user: Planned): Promise<void> {
  const [name, wanted, held = []] = [ownRoleOf(user.name), user.grants, user.held];
  if (wanted === undefined) return;
  if (user.held === undefined) await etcd.call('roleAdd', { name });
  for (const grant of wanted.filter((each) => !held.some((other) => isSameGrant(each, other))))
    await etcd.call('roleGrantPermission', { name, permission: { type: grant.type, ...rangeOf(grant) } });
  for (const grant of held.filter((each) => !wanted.some((other) => isSameRange(each, other))))
    await etcd.call('roleRevokePermission', { name, ...rangeOf(grant) });
}

const setPassword = (etcd: AuthStore, name: string, hash: string) =>
  etcd.call('userChangePassword', { name, hashedPassword: btoa(hash) });

/** @returns the roles that the user holds afterwards */
async function putLogin(
  etcd: AuthStore,
  { name, writes, existing, passwordHash }: Planned,
): Promise<string[]> {
  const isFirst = writes.includes('firstPassword') && !isPassword(existing?.passwordHash ?? '');
  const setsPassword = writes.includes('password') || isFirst;
  // A user that was added without a password can never get one (`UserChangePassword` in server/auth/store.go).
  const isReplaced = setsPassword && passwordHash !== undefined && existing?.passwordHash === '';
  if (isReplaced) await etcd.call('userDelete', { name });
  const kept = isReplaced ? undefined : existing;
  // So a new user begins with a random password. UserAdd would overwrite a given hash (server/etcdserver/v3_server.go).
  if (kept === undefined) await etcd.call('userAdd', { name, password: randomUUID() });
  const hash = passwordHash ?? noPassword;
  if (kept === undefined || (setsPassword && ![hash, ''].includes(kept.passwordHash)))
    await setPassword(etcd, name, hash);
  return kept?.roles ?? [];
}

async function putUser(etcd: AuthStore, user: Planned): Promise<void> {
  const { name, writes, existing } = user;
  const held = await putLogin(etcd, user);
  const others = writes.includes('roles') ? [] : (existing?.roles ?? []);
  const roles = new Set([...(user.grants ? [ownRoleOf(name)] : []), ...others]);
  for (const role of roles) if (!held.includes(role)) await etcd.call('userGrantRole', { user: name, role });
  for (const role of held) if (!roles.has(role)) await etcd.call('userRevokeRole', { user: name, role });
}

/** Takes away the users, passwords, roles and grants that old data has brought back. */
async function takeAwayOthers(
  etcd: AuthStore,
  { users, roles }: EtcdUsers,
  order: UsersOrder,
  keep: ReadonlySet<number>,
): Promise<void> {
  const managed = new Set(order.users.filter(({ state }) => state !== 'offered').map(({ name }) => name));
  for (const user of users) {
    const { name, passwordHash } = user;
    const isManaged = managed.has(name);
    if (!isManaged && name !== rootUser && !keep.has(marks.user(user))) {
      await etcd.call('userDelete', { name });
      continue;
    }
    if (!isManaged && isPassword(passwordHash) && !keep.has(marks.password(user)))
      await setPassword(etcd, name, noPassword);
    const main = name === rootUser ? rootUser : isManaged && ownRoleOf(name);
    for (const role of user.roles.filter((each) => each !== main && !keep.has(marks.role(user, each))))
      await etcd.call('userRevokeRole', { user: name, role });
  }
  for (const { name, grants } of roles.filter((role) => !role.name.startsWith(ownRolePrefix)))
    for (const grant of grants.filter((each) => !keep.has(marks.grant(name, each))))
      await etcd.call('roleRevokePermission', { name, ...rangeOf(grant) });
}

/**
 * etcd requires the user root with the role root (`AuthEnable` in server/auth/store.go). Nobody learns root's password. It
 * has one so that `etcdctl user passwd root` works.
 */
async function enable(etcd: AuthStore, { users, roles }: EtcdUsers): Promise<void> {
  const root = users.find(({ name }) => name === rootUser);
  if (root === undefined) await etcd.call('userAdd', { name: rootUser, password: randomUUID() });
  if (!roles.some(({ name }) => name === rootUser)) await etcd.call('roleAdd', { name: rootUser });
  if (!root?.roles.includes(rootUser)) await etcd.call('userGrantRole', { user: rootUser, role: rootUser });
  await etcd.call('authEnable', {});
}

function hasTakenAway(before: StoredAuth, after: StoredAuth): boolean {
  if (!after.isAuthEnabled) return false;
  const [earlier, later] = [grantsIn(before), grantsIn(after)];
  const usersNow = new Map(after.users.map((user) => [user.name, user]));
  return before.users.some(({ name, roles, passwordHash }) => {
    const now = usersNow.get(name);
    const keepsLogin = now?.passwordHash === passwordHash || !isPassword(passwordHash);
    return losesReading(
      earlier(before.isAuthEnabled ? roles : [rootUser]),
      later(now && keepsLogin ? now.roles : []),
    );
  });
}
