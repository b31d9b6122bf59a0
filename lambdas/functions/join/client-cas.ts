import { clientCaBundle, clientCasHash } from '../../../contracts/spec/client-cas.ts';
import type { IssuedCertificates, JoinRequest } from '../../../contracts/wire/join.ts';
import type { Member } from '../../model/record/member.ts';
import type { TenantRecord } from '../../model/record/tenant.ts';

/**
 * Adds the client CAs that the member was launched with. Its record holds only their hash, and during a resize they may
 * be those of the previous spec. If the record no longer has them, a member with data keeps the ones on its disk.
 */
export function withClientCas(
  { spec, operation, deferred = [] }: TenantRecord,
  { made }: Member,
  { hasData }: Pick<JoinRequest, 'hasData'>,
  issued: IssuedCertificates,
): IssuedCertificates {
  if (made?.clientCas === undefined) return issued;
  const known = [spec.clientCas, ...[operation, ...deferred].map((entry) => entry?.before?.clientCas ?? [])];
  const cas = known.find((each) => clientCasHash(each) === made.clientCas) ?? (hasData ? [] : spec.clientCas);
  return cas.length === 0 ? issued : { ...issued, clientCas: clientCaBundle(cas) };
}
