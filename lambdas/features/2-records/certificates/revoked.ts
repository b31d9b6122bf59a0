// Maintains a tenant's list of revoked client certificates. Each addition gives the list a higher number, by which
// members tell whether their copy is current.

import { isSameValue } from '../../../../contracts/lib/same-value.ts';
import type { RevocationList } from '../../../../contracts/wire/certificates.ts';
import { maxRevoked, type Pki } from '../../../model/record/certificates.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

export interface Revocation {
  readonly serialNumber: string;
  readonly notAfter: string;
  readonly keyHash?: string | undefined;
}

type Revoked = NonNullable<Pki['revoked']>;

const unexpired = ({ certificates }: Revoked, now: Date): Revoked['certificates'] =>
  Object.fromEntries(Object.entries(certificates).filter(([, end]) => new Date(end) > now));

type Ends = readonly (readonly [id: string, notAfter: string])[];

/** Above the limit, the keys whose certificates have expired first are forgotten. */
function keysWith({ keys = {} }: Revoked, more: Ends): NonNullable<Revoked['keys']> {
  const byEnd = [...Object.entries(keys), ...more].sort(
    ([a, x], [b, y]) => x.localeCompare(y) || a.localeCompare(b),
  );
  const lastEnds = byEnd.filter(([key], at) => byEnd.findLastIndex(([other]) => other === key) === at);
  return Object.fromEntries(lastEnds.slice(-maxRevoked));
}

/**
 * The list's new number is at least the time in seconds, so that a record that was restored to an earlier time does not
 * use a number twice.
 */
function withAdded(pki: Pki, more: { certificates: Ends; keys: Ends }, now: Date): Pki {
  const before = pki.revoked ?? { number: 0, since: now.toISOString(), certificates: {} };
  const added = more.certificates.filter(
    ([serialNumber, notAfter]) => !(serialNumber in before.certificates) && new Date(notAfter) > now,
  );
  const keys = keysWith(before, more.keys);
  if (added.length === 0 && isSameValue(keys, before.keys ?? {})) return pki;
  const certificates = { ...unexpired(before, now), ...Object.fromEntries(added) };
  const number = Math.max(before.number + 1, Math.floor(now.getTime() / 1_000));
  return { ...pki, revoked: { number, since: now.toISOString(), certificates, keys } };
}

/** @returns the same object if all of them are already revoked, `full` if they do not fit into the list */
export function withRevoked(pki: Pki, more: readonly Revocation[], now: Date): Pki | 'full' {
  const certificates: Ends = more.map(({ serialNumber, notAfter }) => [serialNumber, notAfter]);
  const keys: Ends = more.flatMap(({ keyHash, notAfter }) => (keyHash ? [[keyHash, notAfter] as const] : []));
  const next = withAdded(pki, { certificates, keys }, now);
  return next !== pki && Object.keys(next.revoked!.certificates).length > maxRevoked ? 'full' : next;
}

/** Adds the revocations of another version of the same tenant's record, even beyond the limit. */
export function withRevokedOf(pki: Pki, other: Pki | undefined, now: Date): Pki {
  const { certificates = {}, keys = {} } = other?.revoked ?? {};
  return withAdded(pki, { certificates: Object.entries(certificates), keys: Object.entries(keys) }, now);
}

/** Removes expired certificates from the list, because etcd refuses those anyway. */
export function withoutEnded(tenant: TenantRecord, now: Date): TenantRecord {
  const revoked = tenant.pki?.revoked;
  if (revoked === undefined) return tenant;
  const certificates = unexpired(revoked, now);
  return Object.keys(certificates).length === Object.keys(revoked.certificates).length
    ? tenant
    : { ...tenant, pki: { ...tenant.pki!, revoked: { ...revoked, certificates } } };
}

/** The revocation list for members; undefined if no certificate was ever revoked. */
export const revocationListOf = (pki: Pki | undefined): RevocationList | undefined =>
  pki?.revoked && {
    number: pki.revoked.number,
    serialNumbers: Object.keys(pki.revoked.certificates).sort(),
  };
