import type { RevocationList } from '../../../contracts/wire/certificates.ts';
import { maxRevoked, type Pki } from './pki.ts';
import type { TenantRecord } from './tenant.ts';

export interface Withdrawal {
  readonly serialNumber: string;
  readonly notAfter: string;
}

type Withdrawn = NonNullable<Pki['withdrawn']>;

const living = ({ certificates }: Withdrawn, now: Date): Withdrawn['certificates'] =>
  Object.fromEntries(Object.entries(certificates).filter(([, end]) => new Date(end) > now));

/** @returns undefined if all of them are already revoked, `full` if they do not fit into the list */
export function withRevoked(pki: Pki, more: readonly Withdrawal[], now: Date): Pki | 'full' | undefined {
  const before = pki.withdrawn ?? { number: 0, since: now.toISOString(), certificates: {} };
  const added = more.filter(
    ({ serialNumber, notAfter }) => !(serialNumber in before.certificates) && new Date(notAfter) > now,
  );
  if (added.length === 0) return undefined;
  const certificates = {
    ...living(before, now),
    ...Object.fromEntries(added.map(({ serialNumber, notAfter }) => [serialNumber, notAfter])),
  };
  if (Object.keys(certificates).length > maxRevoked) return 'full';
  return { ...pki, withdrawn: { number: before.number + 1, since: now.toISOString(), certificates } };
}

/** Removes expired certificates from the list, because etcd refuses those anyway. */
export function withoutEnded(tenant: TenantRecord, now: Date): TenantRecord {
  const withdrawn = tenant.pki?.withdrawn;
  if (withdrawn === undefined) return tenant;
  const certificates = living(withdrawn, now);
  return Object.keys(certificates).length === Object.keys(withdrawn.certificates).length
    ? tenant
    : { ...tenant, pki: { ...tenant.pki!, withdrawn: { ...withdrawn, certificates } } };
}

/** The revocation list for members; undefined if no certificate was ever revoked. */
export function withdrawnList({ pki }: TenantRecord, now: Date): RevocationList | undefined {
  if (pki?.withdrawn === undefined) return undefined;
  const serialNumbers = Object.keys(living(pki.withdrawn, now)).sort();
  return { number: pki.withdrawn.number, serialNumbers };
}
