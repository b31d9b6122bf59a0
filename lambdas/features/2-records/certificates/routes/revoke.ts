// Revokes client certificates: adds them to the revocation list in the tenant's record, and starts the operation that
// makes every member enforce the list. The route and the operation keep the older name `withdraw`.

import * as z from 'zod';
import { listed } from '../../../../../contracts/api/amounts.ts';
import { reasonSchema } from '../../../../../contracts/api/plain-text.ts';
import { isoTimeSchema, serialNumberSchema } from '../../../../../contracts/spec/names.ts';
import { clientUserSchema } from '../../../../../contracts/spec/users.ts';
import { type Context, endpoint } from '../../../../api-kit/endpoint.ts';
import { newOperation, recordMerged, requestReconcile } from '../../../../api-kit/operations.ts';
import { plainBody } from '../../../../api-kit/plain-body.ts';
import { ApiError } from '../../../../api-kit/problem.ts';
import { requireAccepted } from '../../../../api-kit/refusals.ts';
import { tenantAnswerSchema } from '../../../../api-kit/schemas.ts';
import { announce, refOf } from '../../../../api-kit/start-operation.ts';
import { changeTenant, documentOf, requireTenant } from '../../../../api-kit/tenant-access.ts';
import type { Operation } from '../../../../model/operation.ts';
import { maxRevoked, type Pki } from '../../../../model/record/certificates.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { isOf } from '../../../../model/tenant-identity.ts';
import { ended } from '../../../1-cluster/operations/ended.ts';
import { revocationOf, withRevocation } from '../../../1-cluster/operations/revocation.ts';
import { readNewerDescriptor } from '../../backup/steps/newer-descriptor.ts';
import { isUnlisted } from '../old-clients.ts';
import { type Revocation, withRevoked, withRevokedOf } from '../revoked.ts';
import { withSameKeys } from '../same-key.ts';
import { clientsOf } from '../sweep.ts';
import { noteExpiries } from './credentials.ts';
import { lostUntil } from './list-credentials.ts';

const revokeBodySchema = z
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

const revokeAnswerSchema = tenantAnswerSchema.extend({
  /** The certificates that the request is about. */
  certificates: z.array(
    z.strictObject({ serialNumber: serialNumberSchema, user: z.string(), notAfter: isoTimeSchema }),
  ),
  /**
   * Set if the user may have further certificates, valid until then, that are not on the list: they were issued before
   * the control plane kept one, or the table has lost them. Members accept them until they are revoked by their files.
   */
  unlistedUntil: isoTimeSchema.nullable(),
});

type Client = Revocation & { readonly user: string };

export const revokeCredentials = endpoint({
  method: 'post',
  path: '/v1/tenants/{tenantId}/credentials/withdraw',
  operationId: 'withdrawCredentials',
  schemaNames: { request: 'WithdrawRequest', response: 'Withdrawal' },
  access: { role: 'operator', scope: 'tenant' },
  summary: 'Revoke client certificates',
  description:
    'Revokes one certificate, by serial number or PEM, or all certificates of a user. All other certificates of the ' +
    'same keys are revoked too, and these keys are not signed again. Within seconds, every ' +
    'member rejects new connections that use them, regardless of other operations. etcd does not close open ' +
    'connections, so the operation then restarts each etcd in place, one at a time. The restarts wait for another ' +
    'operation to finish, but also run while automation is paused. A hibernated tenant rejects the certificates ' +
    'when it wakes. The operation succeeds when every member has been seen to enforce the list and the list is saved ' +
    'in the backup bucket. New certificates can still be issued for the user, with a new key.',
  body,
  answers: {
    200: { description: 'Already revoked', schema: revokeAnswerSchema },
    202: { description: 'Accepted', schema: revokeAnswerSchema },
  },
  refusals: [404, 409, 413, 415, 422],
  async handle({ params: { tenantId }, body: wanted }, context) {
    const { deps, caller } = context;
    const known = await requireTenant(deps, tenantId);
    const listed = await clientsOf(deps, known);
    const [{ clients: selected, unlistedUntil }, newer, isUnfinished] = await Promise.all([
      selectCertificates(context, known, listed, wanted),
      readNewerDescriptor(deps, known),
      hasUnfinishedRevocation(context, known),
    ]);
    const first = withSameKeys(selected, listed, pkiOf(known));
    const reason = wanted.reason ?? `requested by ${caller.arn}`;
    const operation = newOperation(
      context,
      tenantId,
      'withdraw',
      `${describeCertificates(first)} revoked: ${reason}`,
    );
    const revoke = (clients: readonly Client[]) =>
      changeTenant(deps, tenantId, (newest) => {
        const now = deps.clock.now();
        // If the table was restored to an earlier time, the descriptor (the record's copy in S3) has revocations that the
        // record lacks. They do not count towards the limit, because they may include certificates of a retired CA.
        const own = requireSpace(newest, withRevoked(pkiOf(newest), clients, now));
        const pki = withRevokedOf(own, newer?.tenant.pki, now);
        // With nothing to add, a new operation is needed only if the last one did not succeed and none is in progress.
        if (pki === newest.pki && (!isUnfinished || revocationOf(newest))) return undefined;
        return withRevocation({ ...newest, pki }, operation, now);
      });
    const saved = await revoke(first);
    // From now on the keys are not signed. A certificate that was issued in the meantime is on the list.
    const clients = withSameKeys(first, await clientsOf(deps, known), pkiOf(known));
    const { tenant, changed } =
      clients.length > first.length ? { ...(await revoke(clients)), changed: true } : saved;
    const ref = revocationOf(tenant);
    const expiries = changed && tenant.expiries ? await noteExpiries(deps, tenant) : tenant.expiries;
    const answer = async (status: 200 | 202, shown: Operation) => ({
      status,
      body: {
        tenant: await documentOf(deps, { ...tenant, expiries }),
        operation: shown,
        certificates: clients.map(({ serialNumber, user, notAfter }) => ({ serialNumber, user, notAfter })),
        unlistedUntil,
      },
    });
    // An operation of an earlier request is in progress, and covers these certificates too.
    const isMerged = ref !== undefined && ref.operationId !== operation.operationId;
    const running = isMerged ? await deps.store.getOperation(tenantId, ref.operationId) : undefined;
    // An operation without an item is from a request that was interrupted. It is announced below.
    if (!changed && (running || !isMerged)) {
      const message = 'Already revoked';
      return answer(200, running ?? ended(operation, 'succeeded', message, deps.clock.now()));
    }
    // The sweep notifies the running members, regardless of which function is working on the tenant.
    // The backup function saves the list in the bucket.
    await Promise.all([requestReconcile(deps, tenant, 'sweep'), requestReconcile(deps, tenant, 'backup')]);
    if (running) return answer(202, await recordMerged(context, running, operation.message));
    return answer(202, await announce(context, tenant, { ...operation, ...(ref && refOf(ref)) }));
  },
});

/** The list alone does not show that members enforce it: its operation may have failed, or been cancelled or forgotten. */
async function hasUnfinishedRevocation({ deps }: Context, tenant: TenantRecord): Promise<boolean> {
  const { items } = await deps.store.listOperations(tenant.tenantId, { limit: 100 });
  const last = items.find((operation) => operation.kind === 'withdraw' && isOf(tenant.id, operation));
  return last?.state !== 'succeeded';
}

function pkiOf(tenant: TenantRecord): Pki {
  requireAccepted(tenant, 'revoke');
  return tenant.pki!;
}

/** @throws ApiError */
function requireSpace(tenant: TenantRecord, pki: Pki | 'full'): Pki {
  if (pki !== 'full') return pki;
  throw new ApiError(
    'conflict',
    `At most ${maxRevoked} certificates of a tenant can be revoked at a time. To revoke all of them: nanny cert rotate-ca ${tenant.tenantId} --retire-old-now`,
  );
}

/** @throws ApiError, InvalidRequestError if there is no such certificate */
async function selectCertificates(
  { deps }: Context,
  tenant: TenantRecord,
  known: readonly Client[],
  { serialNumber, certificate, user }: Body,
): Promise<{ clients: Client[]; unlistedUntil: string | null }> {
  const { tenantId } = tenant;
  if (certificate !== undefined) {
    return { clients: [await deps.pki.readClient(certificate, pkiOf(tenant).caBundle)], unlistedUntil: null };
  }
  if (user !== undefined) {
    const clients = known.filter((client) => client.user === user);
    const unlistedUntil = (await lostUntil(deps, tenant)) ?? unlisted(pkiOf(tenant), user, clients);
    if (clients.length > 0) return { clients, unlistedUntil };
    throw new ApiError(
      'not-found',
      unlistedUntil === null
        ? `User "${user}" has no client certificate of "${tenantId}" that is valid. List the valid ones: nanny cert list ${tenantId}`
        : `No certificate of user "${user}" is on the list, but the list may lack some that are valid until ${unlistedUntil}. ` +
            `Revoke each by its file, or revoke all client certificates: nanny cert rotate-ca ${tenantId} --retire-old-now`,
    );
  }
  const clients = known.filter((client) => client.serialNumber === serialNumber);
  if (clients.length > 0) return { clients, unlistedUntil: null };
  throw new ApiError(
    'not-found',
    `No valid client certificate of "${tenantId}" with the serial number ${serialNumber} is known. List the valid ones: nanny cert list ${tenantId}. ` +
      'If it is missing from the list, revoke it by its file',
  );
}

/**
 * Until when the user may have a valid certificate that is not among the `known` ones, or null. The record has the expiry
 * of each user's last certificate, rounded up to the full hour (routes/credentials.ts), even if that certificate is older
 * than the list. If it is an hour or more after the last known expiry, a certificate is missing.
 */
function unlisted({ clients, rollover }: Pki, user: string, known: readonly Client[]): string | null {
  const next = rollover?.phase === 'grace' ? rollover.authority.clients : undefined;
  const until = [clients, next]
    .flatMap((ends = {}) => (Object.hasOwn(ends, user) ? ends[user]! : []))
    .sort()
    .at(-1);
  return until !== undefined && isUnlisted(until, known) ? until : null;
}

function describeCertificates(clients: readonly Client[]): string {
  const serials = clients.map(({ serialNumber }) => serialNumber);
  const users = new Set(clients.map(({ user }) => user));
  const [user = ''] = users.size === 1 ? users : [];
  return `Client ${clients.length === 1 ? 'certificate' : 'certificates'} ${listed(serials)}${user === '' ? '' : ` of user "${user}"`}`;
}
