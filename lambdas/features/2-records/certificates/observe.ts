// Compares the certificates and the revocation list that a member reports with those that it should have.

import type { NannyStatus } from '../../../../contracts/wire/admin.ts';
import { digestOf, type RenewOrder } from '../../../../contracts/wire/certificates.ts';
import { statusOf } from '../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../engine/observe/observation.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { isSameSet } from './ca.ts';
import { revocationListOf } from './revoked.ts';

export type CertificateState =
  /** The member trusts the ordered CAs, and its certificates come from the ordered issuer. */
  | 'as-ordered'
  /** It trusts the ordered CAs, but needs certificates from another issuer. */
  | 'to-renew'
  /** It trusts other CAs than the ordered ones, which only a restart changes. */
  | 'to-restart'
  /** Its nanny does not answer, or has no certificates yet. */
  | 'unknown';

/** What a member still needs in a rotation of the CA. */
export function certificatesOf(
  name: string,
  tenant: TenantRecord,
  observation: Observation,
  order: RenewOrder,
): CertificateState {
  const seen = statusOf(name, tenant, observation)?.certificates;
  if (seen?.issuer === undefined || seen.trusted === undefined) return 'unknown';
  if (!isSameSet(seen.trusted, order.trusted)) return 'to-restart';
  return seen.issuer === order.issuer ? 'as-ordered' : 'to-renew';
}

export type RevocationEnforcement =
  /** No connection uses a revoked certificate. */
  | 'all'
  /** New connections are checked, but an open connection may still use a revoked certificate. */
  | 'refuses'
  /** The member has an older or a different list. */
  | 'none';

/** How far a member enforces the tenant's revocation list. Each new version of that list has a higher number. */
export function revocationEnforcementOf(
  { pki }: TenantRecord,
  { certificates }: Pick<NannyStatus, 'certificates'>,
): RevocationEnforcement {
  const list = revocationListOf(pki);
  if (list === undefined) return 'all';
  const reported = certificates?.withdrawn;
  if (reported === undefined || reported.number < list.number || reported.digest !== digestOf(list))
    return 'none';

  const hasCheckedOpenConnections = reported.met >= list.number;
  return hasCheckedOpenConnections ? 'all' : 'refuses';
}
