// etcd's users, roles and passwords in its database file (server/storage/schema/auth.go and bucket.go).

import { BoltReader, type Entry } from '../bolt/reader.ts';
import { bytes, list, message, string, strings, uint32 } from '../etcd/codec.ts';
import type { EtcdUsers } from '../etcd/users.ts';

export interface AuthState {
  readonly authRevision: number;
  readonly isAuthEnabled: boolean;
}

export const authStateIn = (reader: BoltReader): AuthState => ({
  authRevision: Number(reader.value('auth', 'authRevision')?.readBigUInt64BE() ?? 1),
  isAuthEnabled: reader.value('auth', 'authEnabled')?.[0] === 1,
});

/** The entries of the buckets that hold users, roles, passwords and the state of authentication, by bucket. */
export type StoredUsers = ReadonlyMap<string, readonly Entry[]>;

/** @throws BoltFormatError */
export function readUsers(snapshot: string): StoredUsers {
  const reader = new BoltReader(snapshot);
  try {
    return new Map(['auth', 'authRoles', 'authUsers'].map((name) => [name, [...reader.entries(name)]]));
  } finally {
    reader.close();
  }
}

/** `User`, `Permission` and `Role` in api/authpb/auth.proto. */
const storedUser = message({ name: string(1), passwordHash: string(2), roles: strings(3) });
const storedGrant = message({ type: uint32(1), key: bytes(2), rangeEnd: bytes(3) });
const storedRole = message({ name: string(1), grants: list(2, storedGrant) });

/** With the hashes of the passwords, which no call of etcd returns. */
export const usersIn = (reader: BoltReader): EtcdUsers => ({
  users: [...reader.entries('authUsers')].map(({ value }) => storedUser.decode(value)),
  roles: [...reader.entries('authRoles')].map(({ value }) => {
    const { name, grants } = storedRole.decode(value);
    return {
      name,
      grants: grants.map(({ type, key, rangeEnd }) => ({
        type,
        key: key.toString('latin1'),
        rangeEnd: rangeEnd.toString('latin1'),
      })),
    };
  }),
});
