import { setTimeout } from 'node:timers/promises';
import type { EtcdUsers } from '../../../contracts/etcd/users.ts';
import { TransientError } from '../../../contracts/lib/errors.ts';
import { type AuthState, authStateIn, usersIn } from '../../../contracts/rebuild/auth.ts';
import { readLive } from '../disk/live-read.ts';
import type { EtcdClient } from '../etcd/client.ts';

export type StoredAuth = AuthState & EtcdUsers;

export interface AuthStore extends Pick<EtcdClient, 'call'> {
  /** One state that includes every change that etcd has acknowledged. @throws EtcdError, TransientError */
  stored(): Promise<StoredAuth>;
  /** Kept from one order to the next, for `UsersAnswer`. */
  lossRevision?: number;
}

const tries = 100;
const pauseMs = 20;

/** etcd's calls would need a round of Raft for each user and role, and could mix states. So the database file is read. */
export const authStoreOf = (etcd: () => EtcdClient, database: string): AuthStore => ({
  call: (...args) => etcd().call(...args),
  async stored() {
    // This call passes through Raft, so the member has applied all earlier changes. The file has them with the next commit.
    const { enabled, authRevision } = await etcd().call('authStatus', {});
    for (let attempt = 0; attempt < tries; attempt += 1) {
      const stored = readLive(database, (reader) => ({ ...authStateIn(reader), ...usersIn(reader) }));
      const ahead = (stored?.authRevision ?? -1) - Number(authRevision);
      if (stored && (ahead > 0 || (ahead === 0 && (stored.isAuthEnabled || !enabled)))) return stored;
      await setTimeout(pauseMs);
    }
    throw new TransientError("etcd's database cannot be read now: try again.");
  },
});

/** Longer than an order can be under way. After that a lower number means that the tenant's record was restored. */
const rememberMs = 60_000;

/** @returns a check that throws TransientError for an order that would undo a newer one */
export function orderSequence(nowMs: () => number): (sequence: number | undefined) => void {
  let newest = { sequence: 0, atMs: 0 };
  return (sequence) => {
    if (sequence === undefined) return;
    if (sequence < newest.sequence && nowMs() - newest.atMs < rememberMs)
      throw new TransientError('A newer order for the users has arrived first.');
    newest = { sequence, atMs: nowMs() };
  };
}
