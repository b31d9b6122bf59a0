// While a rotation waits for clients (phase `grace`), this decides which of them still need the old CA.

import { hourMs } from '../../../../contracts/lib/time-units.ts';
import { type ClientRecord, maxClientsKept, type Pki } from '../../../model/record/certificates.ts';

const lastOf = (times: readonly string[]): string => times.toSorted().at(-1) ?? new Date(0).toISOString();
const lastExpiryOf = (clients: readonly ClientRecord[]): string =>
  lastOf(clients.map(({ notAfter }) => notAfter));

/** Whether the list lacks a certificate that the record has counted until this time, which is rounded up to the hour. */
export const isUnlisted = (until: string, listed: readonly Pick<ClientRecord, 'notAfter'>[]): boolean =>
  Date.parse(until) - Date.parse(lastOf(listed.map(({ notAfter }) => notAfter))) >= hourMs;

const unrevoked = ({ revoked }: Pki, clients: readonly ClientRecord[]): ClientRecord[] =>
  clients.filter(({ serialNumber }) => revoked?.certificates[serialNumber] === undefined);

/**
 * Counts the old CA's certificates again without the revoked ones, so that they do not hold the rotation. A certificate
 * that the list lacks keeps counting.
 * @param clients the unexpired certificates of both CAs
 */
export function withoutRevokedClients(pki: Pki, clients: readonly ClientRecord[], now: Date): Pki {
  const { rollover, clientsUntil, unlistedUntil } = pki;
  const isValid = (until: string): boolean => new Date(until) > now;
  if (rollover?.phase !== 'grace' || clientsUntil === undefined) return pki;
  const old = clients.filter(({ issuer }) => issuer !== rollover.next);
  const valid = unrevoked(pki, old);
  if (valid.length === old.length || (unlistedUntil !== undefined && isValid(unlistedUntil))) return pki;

  const listedOf = Map.groupBy(old, ({ user }) => user);
  const unlisted = Object.entries(pki.clients ?? {}).filter(
    ([user, until]) => isValid(until) && isUnlisted(until, listedOf.get(user) ?? []),
  );
  const listed = [...Map.groupBy(valid, ({ user }) => user)].map(
    ([user, own]) => [user, lastExpiryOf(own)] as const,
  );
  const expiries = [...new Map([...listed, ...unlisted])].sort(([, a], [, b]) => b.localeCompare(a));
  const until = isUnlisted(clientsUntil, old)
    ? clientsUntil
    : lastOf([rollover.since, ...expiries.map(([, each]) => each)]);
  return {
    ...pki,
    clientsUntil: until,
    clients: Object.fromEntries(expiries.slice(0, maxClientsKept)),
    rollover: { ...rollover, until: [until, rollover.until].sort()[0]! },
  };
}

/**
 * The users whose only valid certificates are from the old CA, which the end of the rotation would lock out.
 * @param clients the unexpired certificates of both CAs
 */
export function usersOfOldCaOnly(counted: Pki, clients: readonly ClientRecord[], now: Date): string[] {
  const pki = withoutRevokedClients(counted, clients, now);
  const next = pki.rollover?.phase === 'grace' ? pki.rollover.next : undefined;
  const valid = unrevoked(pki, clients);
  const moved = new Set(valid.filter(({ issuer }) => issuer === next).map(({ user }) => user));
  const listedOf = Map.groupBy(clients, ({ user }) => user);
  const unlisted = Object.entries(pki.clients ?? {})
    .filter(([user, until]) => new Date(until) > now && isUnlisted(until, listedOf.get(user) ?? []))
    .map(([user]) => user);
  const users = new Set([...valid.map(({ user }) => user), ...unlisted]);
  return [...users].filter((user) => !moved.has(user)).sort();
}
