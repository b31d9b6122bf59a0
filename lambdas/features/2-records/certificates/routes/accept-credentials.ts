import * as z from 'zod';
import { InvalidRequestError } from '../../../../../contracts/lib/errors.ts';
import { tenantIdSchema } from '../../../../../contracts/spec/names.ts';
import { requireTenantAuthority } from '../../../../api-kit/authorization.ts';
import { type Context, endpoint } from '../../../../api-kit/endpoint.ts';
import { recordRequest } from '../../../../api-kit/operations.ts';
import { plainBody } from '../../../../api-kit/plain-body.ts';
import { requestRules } from '../../../../api-kit/refusals.ts';
import { credentialsAnswerSchema } from '../../../../api-kit/schemas.ts';
import { requireTenant } from '../../../../api-kit/tenant-access.ts';
import type { Pki } from '../../../../model/record/certificates.ts';
import { addUserOf, awaitUserOf } from '../../../1-cluster/users/routes/first-certificate.ts';
import { pkiOf, requireIssuers, signedFor } from './credentials.ts';

const acceptBodySchema = z.strictObject({
  /** The tenant that issued it. */
  issuedFor: tenantIdSchema,
  /**
   * PEM, as returned by that tenant's `POST credentials` with `"shareable": true`, or by this route for another tenant.
   */
  certificate: z.string().max(16_384),
});

const body = plainBody(acceptBodySchema);

export const acceptCredentials = endpoint({
  method: 'post',
  path: '/v1/tenants/{tenantId}/credentials/accept',
  operationId: 'acceptCredentials',
  schemaNames: { request: 'AcceptRequest' },
  access: { role: 'owner', scope: 'tenant' },
  summary: "Accept another tenant's client certificate",
  description:
    'For a client that uses one certificate for several clusters, such as kube-apiserver with its events in a ' +
    'separate tenant. Returns the same certificate with the chain that this tenant needs to accept it. The user ' +
    'name stays the same. Only this certificate is accepted, until it expires. `caBundle` is the CA bundle of ' +
    'this tenant.',
  body,
  answers: { 200: { description: 'The certificate', schema: credentialsAnswerSchema } },
  refusals: [404, 409, 413, 415, 422],
  async handle({ params: { tenantId }, body: { issuedFor, certificate } }, context) {
    const { deps, caller } = context;
    requireTenantAuthority(caller, issuedFor);
    const { caBundle: trusted, revoked } = await issuerOf(context, issuedFor);
    const { issued, caBundle } = await signedFor(context, tenantId, async (ca) => {
      requireIssuers(deps, tenantId, ca.certificate);
      const accepted = await deps.pki.acceptClient(ca, certificate, trusted);
      if (accepted.serialNumber in (revoked?.certificates ?? {})) {
        const message = 'has been revoked: issue a new one';
        throw new InvalidRequestError(`The certificate ${message}.`, [{ field: 'certificate', message }]);
      }
      // A certificate whose user is refused is not listed.
      await addUserOf(context, tenantId, { user: accepted.user, createUser: 'first' });
      return accepted;
    });
    await recordRequest(
      context,
      tenantId,
      `Client certificate ${issued.serialNumber} of user "${issued.user}", issued by tenant "${issuedFor}", accepted until ${issued.notAfter}, requested by ${caller.arn}`,
    );
    const { user, notAfter } = issued;
    await awaitUserOf(context, tenantId, { user, createUser: 'first' });
    return { status: 200, body: { user, certificate: issued.certificate, caBundle, notAfter } };
  },
});

/**
 * IAM authorizes only the tenant in the path. Of the issuing tenant, the caller has shown nothing but a certificate, so
 * an unknown tenant gets the same answer as a wrong certificate.
 */
async function issuerOf({ deps }: Context, tenantId: string): Promise<Pick<Pki, 'caBundle' | 'revoked'>> {
  if (deps.authority.kind !== 'iam') return pkiOf(await requireTenant(deps, tenantId));
  const tenant = await deps.store.get(tenantId);
  const isUsable = tenant !== undefined && requestRules.issue(tenant) === undefined;
  // No certificate can be verified against an empty bundle.
  return (isUsable && tenant.pki) || { caBundle: '' };
}
