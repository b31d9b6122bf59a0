// The clients that etcd has refused lately. A nanny keeps such a list for its member, and the control plane merges the
// members' lists by the same rule.

import * as z from 'zod';
import { isoTimeSchema } from '../spec/names.ts';

export const refusalReasons = [
  'revoked',
  'expired',
  'unknown-ca',
  'no-certificate',
  'wrong-password',
  'invalid-token',
  'no-user',
  'unknown-user',
  'write-denied',
  'read-denied',
] as const;
export type RefusalReason = (typeof refusalReasons)[number];

/** Has no key, because viewers see it. Which of the other fields are present depends on what etcd logs. */
export const refusedClientSchema = z.strictObject({
  /** A `RefusalReason`. It is no enum, because a status with an unknown value would count as a failed member. */
  reason: z.string(),
  /** The last refusal, or one up to `refreshMs` earlier. */
  at: isoTimeSchema,
  /** As the client has sent it, so it may contain any character. */
  user: z.string().optional(),
  address: z.string().optional(),
  serialNumber: z.string().optional(),
});
export type RefusedClient = z.infer<typeof refusedClientSchema>;

export const refusalKeptMs = 60 * 60_000;
/** A repeated refusal changes the list only after this time. */
const refreshMs = 2 * 60_000;
/** An entry gives way to another client only after this time, so that a flood of new names cannot keep changing the list. */
const protectedMs = 5 * 60_000;
export const mostEntries = 10;
/** Many clients with one problem must not hide the other problems. */
const mostPerReason = 4;

const ageOf = ({ at }: RefusedClient, now: Date): number => now.getTime() - Date.parse(at);
const newestFirst = (a: RefusedClient, b: RefusedClient): number => Date.parse(b.at) - Date.parse(a.at);
const identityOf = ({ reason, user, address, serialNumber }: RefusedClient): string =>
  JSON.stringify([reason, user, address, serialNumber]);

export const unexpired = (clients: readonly RefusedClient[], now: Date): RefusedClient[] =>
  clients.filter((client) => Math.abs(ageOf(client, now)) < refusalKeptMs);

/**
 * Adds refusals to a list, newest first, and drops those that have expired.
 * @returns `known` itself unless the difference is worth a report or a write of the record
 */
export function withRefusals(
  known: readonly RefusedClient[],
  refusals: readonly RefusedClient[],
  now: Date,
): readonly RefusedClient[] {
  const entries = new Map(unexpired(known, now).map((client) => [identityOf(client), client]));
  for (const refusal of unexpired(refusals, now).sort(newestFirst)) {
    const entry = entries.get(identityOf(refusal));
    const isAdded = entry ? newestFirst(refusal, entry) < 0 : makeRoom(entries, refusal, now);
    if (isAdded) entries.set(identityOf(refusal), refusal);
  }
  const isCurrent = (client: RefusedClient): boolean => {
    const entry = entries.get(identityOf(client));
    return entry !== undefined && ageOf(client, now) - ageOf(entry, now) < refreshMs;
  };
  if (entries.size === known.length && known.every(isCurrent)) return known;
  return [...entries.values()].sort(newestFirst);
}

/** @returns whether there is room for the refusal, if necessary in the place of an older one */
function makeRoom(entries: Map<string, RefusedClient>, refusal: RefusedClient, now: Date): boolean {
  const all = [...entries.values()].sort(newestFirst);
  const alike = all.filter(({ reason }) => reason === refusal.reason);
  if (alike.length < mostPerReason && all.length < mostEntries) return true;
  const oldest = (alike.length < mostPerReason ? all : alike).at(-1)!;
  if (ageOf(oldest, now) < protectedMs || newestFirst(refusal, oldest) >= 0) return false;
  return entries.delete(identityOf(oldest));
}

const longestName = 64;

/** A client chooses the name, so its length has no limit. */
export function shortName(name: string): string {
  const characters = [...name];
  return characters.length > longestName ? `${characters.slice(0, longestName).join('')}…` : name;
}

/**
 * The user in etcd's text for a request, as in `header:<ID:7 username:"alice" auth_revision:5 > put:<key:"/a" >`
 * (`InternalRaftStringer` in api/etcdserverpb/raft_internal_stringer.go). 3.7 also uses braces, and varies the spaces.
 */
export function userOfRequest(request: string): string | undefined {
  const name = /^header: ?[<{] ?ID: ?\d+ +username: ?"((?:[^"\\]|\\.)*)/.exec(request)?.[1];
  return name === undefined ? undefined : shortName(name);
}
