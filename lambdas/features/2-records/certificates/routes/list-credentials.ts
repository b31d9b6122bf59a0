import * as z from 'zod';
import { isoTimeSchema } from '../../../../../contracts/spec/names.ts';
import type { ApiDeps } from '../../../../api-kit/deps.ts';
import { endpoint } from '../../../../api-kit/endpoint.ts';
import { requireTenant } from '../../../../api-kit/tenant-access.ts';
import { clientRecordSchema } from '../../../../model/record/certificates.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { readNewerDescriptor } from '../../backup/steps/newer-descriptor.ts';
import { withUnlisted } from '../ca.ts';
import { clientsOf } from '../sweep.ts';

const maxListed = 1_000;

const credentialsListSchema = z.strictObject({
  /**
   * The newest 1000 unexpired client certificates of the CAs that the tenant trusts. Certificates issued before the
   * control plane kept this list are missing.
   */
  certificates: z.array(
    clientRecordSchema.omit({ tenantId: true, id: true, issuer: true, keyHash: true, noKeys: true }).extend({
      /** The certificate is revoked, and members reject it. */
      withdrawn: z.boolean(),
    }),
  ),
  /** The number of unexpired certificates. */
  total: z.int(),
  /** Present after a restore of the table or a failover: certificates that are valid until then may be missing. */
  unlistedUntil: isoTimeSchema.optional(),
});

/** If the table has lost entries of certificates, the time until which those certificates may be valid. Otherwise null. */
export async function lostUntil(deps: ApiDeps, tenant: TenantRecord): Promise<string | null> {
  const now = deps.clock.now();
  // If the record's copy in S3 is newer than the record, the table has been restored to an earlier time.
  const isOutdated = (await readNewerDescriptor(deps, tenant)) !== undefined;
  // The record does not know of that loss yet, so assume the worst: a certificate of the longest lifetime, issued just
  // now.
  const until = tenant.pki && (isOutdated ? withUnlisted(tenant.pki, now) : tenant.pki).unlistedUntil;
  return until !== undefined && new Date(until) > now ? until : null;
}

export const listCredentials = endpoint({
  method: 'get',
  path: '/v1/tenants/{tenantId}/credentials',
  operationId: 'listCredentials',
  schemaNames: { response: 'CredentialsList' },
  access: { role: 'viewer', scope: 'tenant' },
  summary: 'List unexpired client certificates, newest first',
  description:
    'Returns the user, serial number and dates of each certificate, but not the certificate itself.',
  answers: { 200: { description: 'The list', schema: credentialsListSchema } },
  refusals: [404],
  async handle({ params: { tenantId } }, { deps }) {
    const tenant = await requireTenant(deps, tenantId);
    const [clients, unlistedUntil] = await Promise.all([clientsOf(deps, tenant), lostUntil(deps, tenant)]);
    const revoked = tenant.pki?.revoked?.certificates ?? {};
    const certificates = clients
      .sort((a, b) => b.issuedAt.localeCompare(a.issuedAt))
      .slice(0, maxListed)
      .map(
        ({
          tenantId: _tenantId,
          id: _id,
          issuer: _issuer,
          keyHash: _keyHash,
          noKeys: _noKeys,
          ...client
        }) => ({
          ...client,
          withdrawn: client.serialNumber in revoked,
        }),
      );
    return {
      status: 200,
      body: { certificates, total: clients.length, ...(unlistedUntil && { unlistedUntil }) },
    };
  },
});
