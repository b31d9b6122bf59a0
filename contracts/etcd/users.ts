// etcd's users and roles, as a nanny reads them and as the control plane compares them with the spec.

import * as z from 'zod';
import { fnv1a } from '../lib/fnv1a.ts';
import { meaningOfPermissions, type Permissions, rootUser } from '../spec/users.ts';

/** A permission of a role. Keys are bytes, so each character is one byte (Latin-1). */
const grantSchema = z.strictObject({
  /** One of `grantTypes`. */
  type: z.int(),
  key: z.string(),
  /** Empty for a single key. */
  rangeEnd: z.string(),
});
export type Grant = z.infer<typeof grantSchema>;

/** `Permission.Type` in api/authpb/auth.proto. */
export const grantTypes = { read: 0, write: 1, readWrite: 2 } as const;

export const etcdUsersSchema = z.strictObject({
  users: z.array(
    z.strictObject({
      name: z.string(),
      roles: z.array(z.string()),
      /** Empty for a user that was added without a password. */
      passwordHash: z.string(),
    }),
  ),
  roles: z.array(z.strictObject({ name: z.string(), grants: z.array(grantSchema) })),
});
export type EtcdUsers = z.infer<typeof etcdUsersSchema>;
export type EtcdUser = EtcdUsers['users'][number];

/** Each managed user has a role of its own. Its name marks the user as managed, also in a restored cluster. */
export const ownRolePrefix = 'etcd-nanny:';
export const ownRoleOf = (user: string): string => `${ownRolePrefix}${user}`;

/** As a key it is the lowest one, and as the end of a range it means that there is none. */
const zero = '\0';

/** UTF-8 has no byte 255, so the last byte can be incremented. */
function rangeOf(prefix: string): Pick<Grant, 'key' | 'rangeEnd'> {
  if (prefix === '') return { key: zero, rangeEnd: zero };
  const key = Buffer.from(prefix).toString('latin1');
  return { key, rangeEnd: key.slice(0, -1) + String.fromCharCode(key.charCodeAt(key.length - 1) + 1) };
}

export const isSameRange = (a: Omit<Grant, 'type'>, b: Omit<Grant, 'type'>): boolean =>
  a.key === b.key && a.rangeEnd === b.rangeEnd;

export const isSameGrant = (a: Grant, b: Grant): boolean => a.type === b.type && isSameRange(a, b);

export const textOfKey = (key: string): string => Buffer.from(key, 'latin1').toString();

/** Undefined if the range is not that of a prefix. */
export function prefixOf(grant: Grant): string | undefined {
  const prefix = grant.key === zero ? '' : textOfKey(grant.key);
  return isSameRange(grant, rangeOf(prefix)) ? prefix : undefined;
}

export function grantsFor(permissions: Permissions): Grant[] {
  const { read, write } = meaningOfPermissions(permissions);
  return [
    ...read.map((prefix) => ({ type: grantTypes.read, ...rangeOf(prefix) })),
    ...write.map((prefix) => ({ type: grantTypes.readWrite, ...rangeOf(prefix) })),
  ];
}

/** @returns a function that gives the grants of some roles. The role root has all (`isOpPermitted` in server/auth/store.go). */
export function grantsIn({ roles }: EtcdUsers): (names: readonly string[]) => Grant[] {
  const byRole = new Map(roles.map(({ name, grants }) => [name, grants]));
  byRole.set(rootUser, grantsFor({ write: [''] }));
  return (names) => names.flatMap((name) => byRole.get(name) ?? []);
}

function covers(outer: Grant, inner: Grant): boolean {
  const endOf = ({ key, rangeEnd }: Grant) => rangeEnd || key + zero;
  const reachesEnd = outer.rangeEnd === zero || (inner.rangeEnd !== zero && endOf(inner) <= endOf(outer));
  return outer.key <= inner.key && reachesEnd;
}

/** Whether some key may be read with the grants `before`, but perhaps not with those `after`. */
export function losesReading(before: readonly Grant[], after: readonly Grant[]): boolean {
  const reading = (grants: readonly Grant[]) => grants.filter(({ type }) => type !== grantTypes.write);
  return reading(before).some((grant) => !reading(after).some((other) => covers(other, grant)));
}

/** A hash for each thing that can give access. A list of them tells later what was there, in little space. */
export const marks = {
  user: ({ name }: EtcdUser): number => fnv1a(`user ${name}`),
  password: ({ name, passwordHash }: EtcdUser): number => fnv1a(`password ${name} ${passwordHash}`),
  role: ({ name }: EtcdUser, role: string): number => fnv1a(`role ${name} ${role}`),
  grant: (role: string, { type, key, rangeEnd }: Grant): number =>
    fnv1a(JSON.stringify([role, type, key, rangeEnd])),
};
