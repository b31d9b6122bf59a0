// The routes for a *renewer*, a process that keeps one user's client certificate fresh: it checks whether to renew early,
// gets a certificate, and reports that its client uses it. The user is in the path, so IAM can confine it to that user.

import * as z from 'zod';
import { isSameValue } from '../../../../../contracts/lib/same-value.ts';
import { serialNumberSchema, tenantIdSchema } from '../../../../../contracts/spec/names.ts';
import { endpoint } from '../../../../api-kit/endpoint.ts';
import { recordRequest } from '../../../../api-kit/operations.ts';
import { plainBody } from '../../../../api-kit/plain-body.ts';
import { ApiError } from '../../../../api-kit/problem.ts';
import { credentialsAnswerSchema } from '../../../../api-kit/schemas.ts';
import { requireTenant } from '../../../../api-kit/tenant-access.ts';
import { clientsAuthority } from '../ca.ts';
import { userArgument, userOfSegment } from '../client-user.ts';
import { isRenewed, seriesOf } from '../expiry.ts';
import { withUse } from '../use.ts';
import { credentialsBodySchema, noteExpiries, pkiOf, signedFor } from './credentials.ts';

/**
 * The path ends with a fixed word. A `*` in an IAM resource crosses slashes, so a policy for every tenant's `/backups`
 * would otherwise give access to a user of that name.
 */
const path = '/v1/tenants/{tenantId}/credentials/users/{user}/certificate';

const params = z.strictObject({
  tenantId: tenantIdSchema,
  user: z
    .string()
    .refine(
      (segment) => userOfSegment(segment) !== undefined,
      'must be a user name that is not reserved; write a name with ":" or "@" as "_" and its bytes in hex',
    ),
});

/** IAM cannot limit the lifetime, because it does not see the body. */
const longestSeconds = 30 * 86_400;

const userCertificateBodySchema = z.strictObject({
  csr: z.string().max(8192).describe('PKCS#10 in PEM. Only its key is used.'),
  commonName: credentialsBodySchema.shape.commonName,
  ttlSeconds: credentialsBodySchema.shape.ttlSeconds.unwrap().default(7 * 86_400),
  renews: serialNumberSchema
    .optional()
    .describe("The serial number of the user's certificate that this one replaces."),
});

const renewalStateSchema = z.strictObject({
  caBundle: z.string(),
  signer: z.string().describe('The CA that signs client certificates now, in PEM.'),
  isRevoked: z.boolean().describe('Whether the certificate with this `serialNumber` is revoked.'),
});

export const getRenewalState = endpoint({
  method: 'get',
  path,
  operationId: 'getRenewalState',
  schemaNames: { response: 'RenewalState' },
  access: { role: 'renewer', scope: 'tenant' },
  summary: "Get what decides whether a user's certificate needs an early renewal",
  params,
  query: z.strictObject({ serialNumber: serialNumberSchema.optional() }),
  answers: { 200: { description: 'The CAs, and the state of the certificate', schema: renewalStateSchema } },
  refusals: [404, 409],
  async handle({ params: { tenantId }, query: { serialNumber = '' } }, { deps }) {
    const pki = pkiOf(await requireTenant(deps, tenantId));
    const isRevoked = Object.hasOwn(pki.revoked?.certificates ?? {}, serialNumber);
    return {
      status: 200,
      body: { caBundle: pki.caBundle, signer: clientsAuthority(pki).certificate, isRevoked },
    };
  },
});

export const issueUserCertificate = endpoint({
  method: 'post',
  path,
  operationId: 'issueUserCertificate',
  schemaNames: { request: 'UserCertificateRequest' },
  access: { role: 'renewer', scope: 'tenant' },
  summary: 'Issue or renew a client certificate for the user in the path',
  description:
    'A policy or a token can allow this route for one user alone. The lifetime is at most 30 days, or that of the ' +
    'certificate in `renews`. However short it is, the certificate causes an expiry warning until it is renewed.',
  params,
  body: plainBody(userCertificateBodySchema),
  answers: { 200: { description: 'The certificate', schema: credentialsAnswerSchema } },
  refusals: [404, 409, 413, 415, 422],
  async handle(
    { params: { tenantId, user: segment }, body: { csr, commonName, ttlSeconds, renews } },
    context,
  ) {
    const { deps, caller } = context;
    const user = userOfSegment(segment)!;
    const tenant = await requireTenant(deps, tenantId);
    // Certificates are stored by the tenant's name. The ID excludes those of a deleted tenant with the same name.
    const unexpired = (await deps.store.listClients(tenantId)).filter(({ id }) => id === tenant.id);
    // An expired certificate is no longer in the table, but may still be in the record's summary for expiry warnings.
    const known = [...unexpired, ...(tenant.expiries?.certificates ?? [])];
    const former = known.find((each) => each.serialNumber === renews && each.user === user);
    // The lifetime is rounded up to whole minutes, because `issuedAt` is recorded a moment after the signature.
    const formerSeconds = former
      ? 60 * Math.ceil((Date.parse(former.notAfter) - Date.parse(former.issuedAt)) / 60_000)
      : 0;
    if (ttlSeconds > Math.max(longestSeconds, formerSeconds)) {
      throw new ApiError(
        'invalid-request',
        `A renewer gets at most 30 days, or the lifetime of the listed certificate that it renews. Use --ttl 30d, or have a longer one issued first: nanny cert issue ${tenantId} --user ${userArgument(user)}`,
      );
    }
    const { issued, caBundle } = await signedFor(context, tenantId, async (ca) => {
      const signed = await deps.pki.signClient(ca, user, csr, ttlSeconds, { commonName, tenantId });
      return {
        ...signed,
        user,
        commonName,
        noKeys: unexpired.some((each) => each.serialNumber === renews && each.noKeys),
        // One renewer's successive certificates form a *series*, and only the newest of each causes an expiry warning. A
        // second renewal of one certificate comes from a copy on another machine, so it begins its own series.
        series: seriesOf(former && !isRenewed(former, unexpired) ? former : signed),
      };
    });
    const { serialNumber, certificate, notAfter } = issued;
    await recordRequest(
      context,
      tenantId,
      `Client certificate ${serialNumber} issued for user "${user}" until ${notAfter}${former ? ` to renew ${renews}` : ''}, requested by ${caller.arn}`,
      'certificate-issued',
    );
    return { status: 200, body: { user, certificate, caBundle, notAfter } };
  },
});

const certificateUseSchema = z.strictObject({
  serialNumber: serialNumberSchema,
  isInUse: z.boolean().describe('False until the client has loaded the certificate.'),
  holder: z
    .string()
    .regex(/^[\w.:/-]{1,64}$/, 'must be 1 to 64 letters, digits and _ . : / -')
    .optional()
    .describe('A lasting name of the renewer, such as `host:/directory`.'),
});

/** A copy, because the OpenAPI document lists the request and the answer under separate names. */
const certificateUseBodySchema = certificateUseSchema.extend({});

export const reportCertificateUse = endpoint({
  method: 'put',
  path,
  operationId: 'reportCertificateUse',
  schemaNames: { request: 'CertificateUseRequest', response: 'CertificateUse' },
  access: { role: 'renewer', scope: 'tenant' },
  summary: 'Report whether a client uses a certificate of the user in the path',
  description:
    'A certificate that is not in use ends no expiry warning. One that has a holder causes a warning until that holder ' +
    'uses another one.',
  params,
  body: plainBody(certificateUseBodySchema),
  answers: { 200: { description: 'Recorded', schema: certificateUseSchema } },
  refusals: [404, 409, 413, 415, 422],
  async handle({ params: { tenantId, user: segment }, body: use }, { deps }) {
    const [tenant, user] = [await requireTenant(deps, tenantId), userOfSegment(segment)];
    const changed = (await deps.store.listClients(tenantId))
      .filter((client) => client.id === tenant.id && client.user === user)
      .filter((client) => !isSameValue(client, withUse(client, use)));
    // Each renewer repeats its report, which corrects an update that a concurrent one has overwritten.
    for (const client of changed) await deps.store.putClient(withUse(client, use));
    // This renewer (`holder`) now uses another certificate, so the warnings of its expired ones are dismissed. They are
    // no longer in the table, only in the record's summary.
    const expired = (tenant.expiries?.certificates ?? [])
      .filter((each) => use.isInUse && use.holder && each.holder === use.holder && each.user === user)
      .filter(({ notAfter }) => new Date(notAfter) <= deps.clock.now())
      .map(({ serialNumber }) => serialNumber);
    if (changed.length + expired.length > 0) await noteExpiries(deps, tenant, expired);
    return { status: 200, body: use };
  },
});
