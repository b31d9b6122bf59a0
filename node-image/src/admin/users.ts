// Gives etcd the users that the control plane manages. Each has a role of its own, whose name marks the user as managed,
// also in a restored cluster. Other users and roles are left alone.
//
// etcd refuses the requests that are in flight during any change of a user or a role (`isOpPermitted` in
// server/auth/store.go), so only differences are written.

import { randomUUID } from 'node:crypto';
import { TransientError } from '../../../contracts/lib/errors.ts';
import { passwordHashIn } from '../../../contracts/rebuild/auth.ts';
import { rootUser } from '../../../contracts/spec/users.ts';
import type { UsersAnswer, UsersOrder, WantedUser } from '../../../contracts/wire/users.ts';
import { readLive } from '../disk/live-read.ts';
import type { Permission } from '../etcd/auth-messages.ts';
import type { EtcdClient } from '../etcd/client.ts';

interface Etcd extends Pick<EtcdClient, 'call'> {
  /** Empty for a user without a password. @throws TransientError */
  storedHashOf(user: string): string;
}

const rolePrefix = 'etcd-nanny:';
const roleOf = (user: string): string => `${rolePrefix}${user}`;
const permissionTypes = { read: 0, readWrite: 2 };

interface Existing {
  readonly users: readonly string[];
  readonly roles: readonly string[];
}

/** Reads the hashes from the database file. etcd commits each change of a user at once (server/storage/schema/auth.go). */
export const withStoredHashes = (etcd: EtcdClient, database: string): Etcd => ({
  call: etcd.call.bind(etcd),
  storedHashOf(user) {
    const hash = readLive(database, (reader) => passwordHashIn(reader, user));
    if (hash === undefined) throw new TransientError("etcd's database cannot be read now: try again.");
    return hash;
  },
});

/** A repeated order changes nothing, and one that was interrupted can be repeated. @throws EtcdError, TransientError */
export async function applyUsers(etcd: Etcd, order: UsersOrder): Promise<UsersAnswer> {
  const [{ users }, { names: roles }] = await Promise.all([
    etcd.call('userList', {}),
    etcd.call('roleList', {}),
  ]);
  const existing = { users, roles };
  const deleted = order.users.filter((user) => isDeleted(user, order, existing));
  const foreign = order.users.filter(
    ({ name, state }) => state === 'offered' && users.includes(name) && !roles.includes(roleOf(name)),
  );
  if (order.mode !== 'check') {
    const wanted = order.users.filter((user) => !deleted.includes(user) && !foreign.includes(user));
    const unwanted = roles
      .filter((role) => role.startsWith(rolePrefix))
      .map((role) => role.slice(rolePrefix.length))
      .filter((name) => !wanted.some((user) => user.name === name));
    await all([
      ...unwanted.map((name) => removeUser(etcd, name, existing)),
      ...wanted.map((user) => putUser(etcd, user, order, existing)),
    ]);
    // Last, so that no client finds authentication on and its user missing.
    if (order.auth === 'on') await enable(etcd, existing);
    if (order.auth === 'off') await etcd.call('authDisable', {});
  }
  const { enabled, authRevision } = await etcd.call('authStatus', {});
  return {
    auth: enabled ? 'on' : 'off',
    authRevision: Number(authRevision),
    deleted: deleted.map(({ name }) => name),
    foreign: foreign.map(({ name }) => name),
  };
}

/** Unlike `Promise.all`, it leaves no change running after a failure. */
async function all(changes: readonly Promise<void>[]): Promise<void> {
  await Promise.allSettled(changes);
  await Promise.all(changes);
}

/** `etcdctl user delete` leaves the role. If a new cluster lacks both, its data is from before the user. */
const isDeleted = ({ name, state }: WantedUser, { mode }: UsersOrder, { users, roles }: Existing): boolean =>
  state === 'applied' && !users.includes(name) && (mode !== 'first' || roles.includes(roleOf(name)));

const rolesOf = async (etcd: Etcd, name: string, { users }: Existing): Promise<readonly string[]> =>
  users.includes(name) ? (await etcd.call('userGet', { name })).names : [];

async function removeUser(etcd: Etcd, name: string, existing: Existing): Promise<void> {
  const isManaged = (await rolesOf(etcd, name, existing)).includes(roleOf(name));
  if (isManaged) await etcd.call('userDelete', { name });
  await etcd.call('roleDelete', { name: roleOf(name) });
}

async function putUser(
  etcd: Etcd,
  user: WantedUser,
  { mode }: UsersOrder,
  existing: Existing,
): Promise<void> {
  const { name, state } = user;
  const role = roleOf(name);
  if (!existing.roles.includes(role)) await etcd.call('roleAdd', { name: role });
  await putPermissions(etcd, user);

  const held = await rolesOf(etcd, name, existing);
  const isAdded = await putLogin(etcd, user, mode, existing.users.includes(name));
  if (isAdded || !held.includes(role)) await etcd.call('userGrantRole', { user: name, role });
  // A user that the spec takes over loses the roles that it had.
  const isTakenOver = !isAdded && state === 'new' && (mode === 'change' || !held.includes(role));
  for (const other of isTakenOver ? held.filter((each) => each !== role) : [])
    await etcd.call('userRevokeRole', { user: name, role: other });
}

/** Gives the user its password, if it has one. @returns whether the user was added, and so has no roles */
async function putLogin(
  etcd: Etcd,
  { name, state, passwordHash }: WantedUser,
  mode: UsersOrder['mode'],
  exists: boolean,
): Promise<boolean> {
  if (passwordHash === undefined) {
    if (!exists) await etcd.call('userAdd', { name, options: { noPassword: true } });
    return !exists;
  }
  const stored = exists ? etcd.storedHashOf(name) : '';
  if (stored === passwordHash || (exists && state === 'applied' && mode !== 'first')) return false;
  // A user that was added without a password can never get one (`UserChangePassword` in server/auth/store.go).
  const isAdded = stored === '';
  if (isAdded && exists) await etcd.call('userDelete', { name });
  // UserAdd overwrites a given hash (server/etcdserver/v3_server.go), so the user begins with a random password.
  if (isAdded) await etcd.call('userAdd', { name, password: randomUUID() });
  await etcd.call('userChangePassword', { name, hashedPassword: btoa(passwordHash) });
  return isAdded;
}

/** Grants before it revokes, so that a key in both the old and the new prefixes stays accessible. */
async function putPermissions(etcd: Etcd, { name: user, read, write }: WantedUser): Promise<void> {
  const name = roleOf(user);
  const { permissions: held } = await etcd.call('roleGet', { name });
  const wanted = [
    ...read.map((prefix) => ({ type: permissionTypes.read, ...rangeOf(prefix) })),
    ...write.map((prefix) => ({ type: permissionTypes.readWrite, ...rangeOf(prefix) })),
  ];
  for (const permission of wanted) {
    const isHeld = held.some((each) => isSameRange(each, permission) && each.type === permission.type);
    if (!isHeld) await etcd.call('roleGrantPermission', { name, permission });
  }
  for (const { key, rangeEnd } of held.filter((each) => !wanted.some((other) => isSameRange(each, other))))
    await etcd.call('roleRevokePermission', { name, key, rangeEnd });
}

const isSameRange = (a: Permission, b: Permission): boolean =>
  a.key.equals(b.key) && a.rangeEnd.equals(b.rangeEnd);

/** The range from the key 0 to the key 0 means all keys. UTF-8 has no byte 255, so the last byte can be incremented. */
function rangeOf(prefix: string): Pick<Permission, 'key' | 'rangeEnd'> {
  if (prefix === '') return { key: Buffer.from([0]), rangeEnd: Buffer.from([0]) };
  const key = Buffer.from(prefix);
  return { key, rangeEnd: Buffer.from([...key.subarray(0, -1), key.at(-1)! + 1]) };
}

/**
 * etcd requires the user root with the role root (`AuthEnable` in server/auth/store.go). Nobody learns root's password. It
 * has one so that `etcdctl user passwd root` works.
 */
async function enable(etcd: Etcd, existing: Existing): Promise<void> {
  if (!existing.users.includes(rootUser))
    await etcd.call('userAdd', { name: rootUser, password: randomUUID() });
  if (!existing.roles.includes(rootUser)) await etcd.call('roleAdd', { name: rootUser });
  if (!(await rolesOf(etcd, rootUser, existing)).includes(rootUser))
    await etcd.call('userGrantRole', { user: rootUser, role: rootUser });
  await etcd.call('authEnable', {});
}
