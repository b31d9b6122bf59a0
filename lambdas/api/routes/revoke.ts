import * as z from 'zod';
import { isoTimeSchema, serialNumberSchema } from '../../../contracts/spec/names.ts';
import { reasonSchema } from '../../core/lib/plain-text.ts';
import { clientUserSchema } from '../../core/model/client-user.ts';
import type { Operation } from '../../core/model/operation.ts';
import { maxRevoked, type Pki } from '../../core/model/pki.ts';
import { type Withdrawal, withRevoked } from '../../core/model/revoked.ts';
import type { TenantRecord } from '../../core/model/tenant.ts';
import { addDeferred, deferredOf } from '../../core/operation/deferred.ts';
import { ended } from '../../core/operation/ended.ts';
import { type Context, endpoint } from '../endpoint.ts';
import { dispatch, newOperation } from '../operations.ts';
import { plainBody } from '../plain-body.ts';
import { ApiError } from '../problem.ts';
import { noQuery, tenantAnswerSchema, tenantParams } from '../schemas.ts';
import { announce, refOf, refuseWhileDeleting, withOperation } from '../start-operation.ts';
import { changeTenant, documentOf, requireTenant } from '../tenant-access.ts';
import { clientsOf } from './list-credentials.ts';
import { pkiOf } from './rotate-ca.ts';

export const revokeBodySchema = z
  .strictObject({
    /** In hex, as shown by `GET credentials` and the timeline. */
    serialNumber: serialNumberSchema.optional(),
    /** PEM, followed by its issuer if there is one. Must not include the key. */
    certificate: z.string().max(16_384).optional(),
    /** Every certificate that was issued for this user until now. */
    user: clientUserSchema.optional(),
    reason: reasonSchema,
  })
  .refine(
    ({ serialNumber, certificate, user }) =>
      [serialNumber, certificate, user].filter((choice) => choice !== undefined).length === 1,
    'must have one of serialNumber, certificate and user',
  );

type Body = z.infer<typeof revokeBodySchema>;

const body = plainBody(revokeBodySchema);

export const revokeAnswerSchema = tenantAnswerSchema.extend({
  /** The certificates that the request is about. */
  certificates: z.array(
    z.strictObject({ serialNumber: serialNumberSchema, user: z.string(), notAfter: isoTimeSchema }),
  ),
  /**
   * Set if the user has one more certificate, valid until then, that was issued before the control plane kept a list.
   * Members accept it until it is revoked by its file.
   */
  unlistedUntil: isoTimeSchema.nullable(),
});

type Client = Withdrawal & { readonly user: string };

export const withdrawCredentials = endpoint({
  method: 'post',
  path: '/v1/tenants/{tenantId}/credentials/withdraw',
  operationId: 'withdrawCredentials',
  summary: 'Revoke client certificates',
  description:
    'Revokes one certificate, by serial number or PEM, or all certificates of a user. Within seconds, every ' +
    'member rejects new connections that use them, regardless of other operations. etcd does not close open ' +
    'connections, so the operation then restarts each etcd in place, one at a time. The restarts wait for another ' +
    'operation to finish, but also run while automation is paused. A hibernated tenant rejects the certificates ' +
    'when it wakes. New certificates can still be issued for the user.',
  params: tenantParams,
  query: noQuery,
  body,
  answers: {
    200: { description: 'Already revoked', schema: revokeAnswerSchema },
    202: { description: 'Accepted', schema: revokeAnswerSchema },
  },
  refusals: [404, 409, 413, 415, 422],
  async handle({ params: { tenantId }, body: wanted }, context) {
    const { deps, caller } = context;
    const { clients, unlistedUntil } = await selectCertificates(
      context,
      await requireTenant(deps, tenantId),
      wanted,
    );
    const reason = wanted.reason ?? `requested by ${caller.arn}`;
    const operation = newOperation(
      context,
      tenantId,
      'withdraw',
      `${describeCertificates(clients)} revoked: ${reason}`,
    );
    const { tenant, changed } = await changeTenant(deps, tenantId, (newest) =>
      withRevocation(newest, clients, operation, deps.clock.now()),
    );
    const ref = tenant.operation?.kind === 'withdraw' ? tenant.operation : deferredOf(tenant, 'withdraw');
    const answer = async (status: 200 | 202, shown: Operation) => ({
      status,
      body: {
        tenant: await documentOf(deps, tenant),
        operation: shown,
        certificates: clients.map(({ serialNumber, user, notAfter }) => ({ serialNumber, user, notAfter })),
        unlistedUntil,
      },
    });
    if (!changed) {
      const running = ref && (await deps.store.getOperation(tenantId, ref.operationId));
      const message = 'Already revoked';
      return answer(200, running ?? ended(operation, 'succeeded', message, deps.clock.now()));
    }
    // The sweep notifies the running members, regardless of which function is working on the tenant.
    await dispatch(deps, tenant, 'sweep');
    return answer(202, await announce(context, tenant, { ...operation, ...(ref && refOf(ref)) }));
  },
});

/**
 * One operation covers all revocations that arrive before it ends. It is deferred while another operation changes the
 * cluster.
 */
function withRevocation(
  tenant: TenantRecord,
  clients: readonly Client[],
  operation: Operation,
  now: Date,
): TenantRecord | undefined {
  refuseWhileDeleting(tenant);
  const pki = withRevoked(pkiOf(tenant), clients, now);
  if (pki === undefined) return undefined;
  if (pki === 'full') {
    throw new ApiError(
      'conflict',
      `At most ${maxRevoked} certificates of a tenant can be revoked at a time. To revoke all of them: nanny cert rotate-ca ${tenant.tenantId} --retire-old-now`,
    );
  }
  const next = { ...tenant, pki };
  if (tenant.operation?.kind === 'withdraw' || deferredOf(tenant, 'withdraw')) return next;
  const isFree = ['available', 'degraded', 'hibernated'].includes(tenant.status.phase);
  if (isFree && tenant.operation === undefined) return withOperation(next, operation, now);
  const { operationId, kind } = operation;
  return addDeferred(next, { operationId, kind, since: now.toISOString() });
}

/** @throws ApiError, InvalidRequestError if there is no such certificate */
async function selectCertificates(
  { deps }: Context,
  tenant: TenantRecord,
  { serialNumber, certificate, user }: Body,
): Promise<{ clients: Client[]; unlistedUntil: string | null }> {
  const known = await clientsOf(deps.store, tenant);
  const { tenantId } = tenant;
  if (certificate !== undefined) {
    return { clients: [await deps.pki.readClient(certificate, pkiOf(tenant).caBundle)], unlistedUntil: null };
  }
  if (user !== undefined) {
    const clients = known.filter((client) => client.user === user);
    const unlistedUntil = unlisted(pkiOf(tenant), user, clients);
    if (clients.length > 0) return { clients, unlistedUntil };
    throw new ApiError(
      'not-found',
      unlistedUntil === null
        ? `User "${user}" has no client certificate of "${tenantId}" that is valid. List the valid ones: nanny cert list ${tenantId}`
        : `The certificates of user "${user}", valid until ${unlistedUntil}, were issued before the control plane kept a list of them. ` +
            `Revoke each by its file, or revoke all client certificates: nanny cert rotate-ca ${tenantId} --retire-old-now`,
    );
  }
  const clients = known.filter((client) => client.serialNumber === serialNumber);
  if (clients.length > 0) return { clients, unlistedUntil: null };
  throw new ApiError(
    'not-found',
    `No valid client certificate of "${tenantId}" with the serial number ${serialNumber} is known. List the valid ones: nanny cert list ${tenantId}. ` +
      'If it was issued before the control plane kept a list, revoke it by its file',
  );
}

const hourMs = 3_600_000;

/**
 * The record has the expiry of each user's last certificate, rounded up to the full hour (routes/credentials.ts). That
 * includes certificates that are older than the list.
 */
function unlisted({ clients, rollover }: Pki, user: string, known: readonly Client[]): string | null {
  const next = rollover?.phase === 'grace' ? rollover.authority.clients : undefined;
  const until = [clients?.[user], next?.[user]]
    .flatMap((end) => end ?? [])
    .sort()
    .at(-1);
  const last = Math.max(0, ...known.map(({ notAfter }) => Date.parse(notAfter)));
  return until === undefined || Date.parse(until) - last < hourMs ? null : until;
}

const maxSerialsShown = 5;

function describeCertificates(clients: readonly Client[]): string {
  const serials = clients.slice(0, maxSerialsShown).map(({ serialNumber }) => serialNumber);
  const more = clients.length > maxSerialsShown ? ` and ${clients.length - maxSerialsShown} more` : '';
  const [{ user } = { user: '' }] = clients;
  return `Client ${clients.length === 1 ? 'certificate' : 'certificates'} ${serials.join(', ')}${more}${user === '' ? '' : ` of user "${user}"`}`;
}
