// How the control plane has a nanny change etcd's users, and learns what they are (node-image/src/admin/users.ts).

import * as z from 'zod';
import { etcdUsersSchema } from '../etcd/users.ts';
import { managedUserSchema, passwordHashSchema, permissionsSchema } from '../spec/users.ts';

export const userPartSchema = z.enum([
  // The user exists, holds its own role, and that role has exactly the prefixes.
  'permissions',
  // It gains `adds`, and keeps what it has in etcd.
  'additions',
  // It holds no other role.
  'roles',
  // It has the given password, or none if none is given.
  'password',
  // It has the given password, unless etcd has another one.
  'firstPassword',
]);
export type UserPart = z.infer<typeof userPartSchema>;

const wantedUserSchema = z.strictObject({
  name: managedUserSchema,
  /** Prefixes of the keys that the user may read. */
  read: z.array(z.string()),
  /** Prefixes of the keys that the user may read and write. */
  write: z.array(z.string()),
  /** `offered`: an unmanaged user of this name is left alone. Only release 0.8 tells `new` from `applied`. */
  state: z.enum(['new', 'offered', 'applied']),
  passwordHash: passwordHashSchema.optional(),
  /** The parts to write. All others stay as etcd has them. Release 0.8 omits it: see `writesOf`. */
  writes: z.array(userPartSchema).optional(),
  adds: permissionsSchema.optional(),
});

export type WantedUser = z.infer<typeof wantedUserSchema>;

const modeSchema = z.enum([
  // Only reports the state of etcd.
  'check',
  // Carries out requests.
  'change',
  // Also brings forward a new cluster whose data is older than the tenant's users.
  'first',
]);

export const usersOrderSchema = z.strictObject({
  mode: modeSchema,
  /** All managed users. The nanny removes any other user that holds a role of its own. */
  users: z.array(wantedUserSchema),
  /** Turns etcd's authentication on or off. If absent, it stays as it is. */
  auth: z.enum(['on', 'off']).optional(),
  /** Users to remove, whatever their roles. */
  remove: z.array(managedUserSchema).optional(),
  /** The `marks` of all that the order does not describe and that may stay. If present, the rest is taken away. */
  keep: z.array(z.int()).optional(),
  /** The number of the last request. A nanny refuses an order that a newer one has overtaken. */
  sequence: z.int().optional(),
});

export type UsersOrder = z.infer<typeof usersOrderSchema>;

/** etcd's state after the order. */
export const usersAnswerSchema = z.strictObject({
  auth: z.enum(['on', 'off']),
  /** etcd's counter of changes to users and roles. */
  authRevision: z.int(),
  /** The users of the order that etcd lacks, and that the order does not create. */
  deleted: z.array(z.string()),
  /** The `offered` users that exist in etcd as unmanaged users. */
  foreign: z.array(z.string()),
  /** Absent from release 0.8, and if it is too large for an answer. */
  found: etcdUsersSchema.optional(),
  /** The auth revision after this nanny's last order that took read access away. Its own answer may have been lost. */
  lossRevision: z.int().optional(),
});

export type UsersAnswer = z.infer<typeof usersAnswerSchema>;

/** The parts to write, also for an order of release 0.8. @param hasRole whether etcd has the user's own role */
export function writesOf(user: WantedUser, mode: UsersOrder['mode'], exists: boolean, hasRole: boolean) {
  const { writes, state, passwordHash } = user;
  if (writes !== undefined) return writes;
  // `etcdctl user delete` leaves the role. If a new cluster lacks both, its data is from before the user.
  if (state === 'applied' && !exists && (mode !== 'first' || hasRole)) return [];
  const parts: UserPart[] = ['permissions'];
  if (state === 'new' && mode === 'change') parts.push('roles');
  if (passwordHash !== undefined && (state !== 'applied' || mode === 'first')) parts.push('password');
  return parts;
}

/** A nanny of release 0.8 refuses an order with a field that it does not know. */
export const orderForRelease08 = ({ mode, users, auth }: UsersOrder): UsersOrder => ({
  mode,
  users: users.map(({ writes: _writes, adds: _adds, ...user }) => user),
  ...(auth && { auth }),
});
