import * as z from 'zod';
import { clientUserSchema } from '../../../../../contracts/spec/users.ts';
import { endpoint } from '../../../../api-kit/endpoint.ts';
import { recordRequest } from '../../../../api-kit/operations.ts';
import { plainBody } from '../../../../api-kit/plain-body.ts';
import { ApiError } from '../../../../api-kit/problem.ts';
import { requireTenant } from '../../../../api-kit/tenant-access.ts';
import { clientCaId, isWatched } from '../expiry.ts';
import { clientsOf } from '../sweep.ts';
import { noteExpiries } from './credentials.ts';

const dismissBodySchema = z
  .strictObject({
    /** The serial number of a certificate, or the `id` of an entry of the tenant's `expiring`. */
    id: z.string().max(64).optional(),
    /** Every certificate that was issued for this user until now. */
    user: clientUserSchema.optional(),
  })
  .refine(({ id, user }) => (id === undefined) !== (user === undefined), 'must have one of id and user');

const dismissAnswerSchema = z.strictObject({
  /** The ids of the certificates and CAs that no longer cause a warning. */
  dismissed: z.array(z.string()),
});

export const dismissCredentials = endpoint({
  method: 'post',
  path: '/v1/tenants/{tenantId}/credentials/dismiss',
  operationId: 'dismissCredentials',
  schemaNames: { request: 'DismissRequest', response: 'Dismissal' },
  access: { role: 'operator', scope: 'tenant' },
  summary: 'Dismiss the expiry warning of a client certificate or a client CA',
  description:
    'For a certificate that is no longer needed. It stays valid until it expires, but is not listed in the ' +
    "tenant's `expiring`. Certificates that are issued for the user later cause warnings again.",
  body: plainBody(dismissBodySchema),
  answers: { 200: { description: 'Dismissed', schema: dismissAnswerSchema } },
  refusals: [404, 409, 413, 415, 422],
  async handle({ params: { tenantId }, body: { id, user } }, context) {
    const { deps, caller } = context;
    const tenant = await requireTenant(deps, tenantId);
    const isSelected = (each: { serialNumber: string; user: string }) =>
      each.serialNumber === id || each.user === user;
    const clients = (await clientsOf(deps, tenant)).filter(isWatched).filter(isSelected);
    // An expired certificate is no longer in the table, but the summary in the tenant's record still warns of it.
    const certificates = [...clients, ...(tenant.expiries?.certificates ?? []).filter(isSelected)];
    const dismissed = [
      ...new Set(certificates.map(({ serialNumber }) => serialNumber)),
      ...tenant.spec.clientCas.map(clientCaId).filter((each) => each === id),
    ];
    const what = user === undefined ? id : `user "${user}"`;
    if (dismissed.length === 0) {
      throw new ApiError(
        'not-found',
        `Tenant "${tenantId}" has no long-lived client certificate or client CA for ${what}. List the certificates: nanny cert list ${tenantId}`,
      );
    }
    for (const client of clients)
      if (!client.dismissed) await deps.store.putClient({ ...client, dismissed: true });
    await noteExpiries(deps, tenant, dismissed);
    await recordRequest(
      context,
      tenantId,
      `Expiry warning for ${what} dismissed, requested by ${caller.arn}`,
    );
    return { status: 200, body: { dismissed } };
  },
});
