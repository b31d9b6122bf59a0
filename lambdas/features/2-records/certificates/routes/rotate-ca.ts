// The request to rotate a tenant's CA. It records the rotation in `pki.rollover`, and starts an operation that carries it
// out.
//
// A rotation outlasts its operation: while clients have time to move to the new CA (phase `grace`), `pki.rollover` stays,
// but no operation runs. A request in that phase starts an operation again, to recheck clients, to finish, or to retire both
// CAs now.

import * as z from 'zod';
import { reasonSchema } from '../../../../../contracts/api/plain-text.ts';
import { problemsOf } from '../../../../../contracts/api/requests/issues.ts';
import type { ApiDeps } from '../../../../api-kit/deps.ts';
import { endpoint } from '../../../../api-kit/endpoint.ts';
import { newOperation, recordMerged, requestReconcile } from '../../../../api-kit/operations.ts';
import { ApiError } from '../../../../api-kit/problem.ts';
import { isRotating, requireAccepted } from '../../../../api-kit/refusals.ts';
import { tenantAnswerSchema } from '../../../../api-kit/schemas.ts';
import { announce, refOf, withOperation } from '../../../../api-kit/start-operation.ts';
import { changeTenant, documentOf, requireTenant } from '../../../../api-kit/tenant-access.ts';
import type { Rollover } from '../../../../model/record/certificates.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { deferredOf, withoutDeferred } from '../../../1-cluster/operations/deferred.ts';
import { replacesAll } from '../ca.ts';
import { clientsOf } from '../sweep.ts';
import { finishedRollover } from './finish-rotation.ts';
import { lostUntil } from './list-credentials.ts';

const rotateCaBodySchema = z
  .strictObject({
    /** Does not wait for existing client certificates to expire. Use it if the CA key may be compromised. */
    retireOldNow: z.boolean().default(false),
    /** Ends a rotation that waits for clients. Certificates of the new CA keep working. */
    finish: z.boolean().default(false),
    reason: reasonSchema,
  })
  .refine(
    ({ retireOldNow, finish }) => !(retireOldNow && finish),
    'cannot have both retireOldNow and finish',
  );

type Body = z.infer<typeof rotateCaBodySchema>;

/** The body is optional. If it is invalid, `problems` refuses the request and `value` is only a placeholder. */
const body = {
  schema: rotateCaBodySchema,
  optional: true,
  read(raw: unknown) {
    const parsed = rotateCaBodySchema.safeParse(raw ?? {});
    return parsed.success
      ? { value: parsed.data, problems: [] }
      : { value: { retireOldNow: false, finish: false } as Body, problems: problemsOf(parsed.error) };
  },
};

export const rotateCa = endpoint({
  method: 'post',
  path: '/v1/tenants/{tenantId}/ca/rotate',
  operationId: 'rotateCertificateAuthority',
  schemaNames: { request: 'RotateRequest' },
  access: { role: 'operator', scope: 'tenant' },
  summary: 'Rotate the certificate authority (CA)',
  description:
    'Rotation starts automatically at two thirds of the lifetime of the CA. First, every member is configured to ' +
    'trust the new CA. Client certificates are then issued by the new CA, with both CAs in their caBundle. The ' +
    'old CA is removed when its last client certificate has expired or is revoked, and no connected client depends on it. ' +
    '`finish` does not wait for that, provided that every user of the old CA has a certificate from the new one. Each ' +
    'etcd restarts in place three times in total, one member at a time, in the maintenance window. Clients that ' +
    'still trust only the old CA are listed in `certificateAuthority.rotation.refusedBy`; repeating the request ' +
    'checks them again immediately. With `retireOldNow`, the rotation waits neither for clients nor for the ' +
    'window: within a minute or two, all earlier client certificates are rejected, and clients are locked out ' +
    'until they fetch new credentials and the new caBundle. Such a rotation continues while automation is paused, ' +
    'and takes effect immediately for a hibernated tenant. If another rotation is waiting for clients, ' +
    '`retireOldNow` finishes it and then replaces its new CA too.',
  body,
  answers: { 202: { description: 'Accepted', schema: tenantAnswerSchema } },
  refusals: [404, 409, 413, 415, 422],
  async handle({ params: { tenantId }, body: { retireOldNow, finish, reason: givenReason } }, context) {
    const { deps, caller } = context;
    const reason = givenReason ?? `requested by ${caller.arn}`;
    const what = retireOldNow ? 'Immediate CA rotation' : finish ? 'End of the CA rotation' : 'CA rotation';
    const holders = finish ? await readHolders(deps, tenantId) : undefined;
    const operation = newOperation(context, tenantId, 'rotate-ca', `${what} requested: ${reason}`);
    const { tenant, changed } = await changeTenant(deps, tenantId, (newest) => {
      const rollover = newest.pki?.rollover;
      const deferred = deferredOf(newest, 'rotate-ca');
      const isRunning = isRotating(newest);
      // An operation exists already, so the request changes nothing, unless it is the first to demand that every present
      // CA is retired now.
      if ((isRunning || deferred) && (!retireOldNow || replacesAll(rollover))) return undefined;
      // Each kind of request has its own preconditions. Only `retireOldNow` is accepted during a running rotation.
      if (!holders) requireAccepted(newest, retireOldNow ? 'retireCa' : 'rotateCa');
      const pki = {
        ...newest.pki!,
        rollover: holders
          ? finishedRollover(newest, holders, deps.clock.now())
          : requestedRollover(newest, retireOldNow, reason, deps.clock.now()),
      };
      // The running operation continues, and no longer waits for clients.
      if (isRunning) return { ...newest, pki };
      // With `retireOldNow`, an operation that waits for the maintenance window begins at once, and keeps its ID.
      const next = { ...withoutDeferred(newest, deferred?.operationId), pki };
      return withOperation(next, { ...operation, ...(deferred && refOf(deferred)) }, deps.clock.now());
    });
    // The answer is the operation that the record now lists: the new one, or that of an earlier request.
    const entry = tenant.operation?.kind === 'rotate-ca' ? tenant.operation : deferredOf(tenant, 'rotate-ca');
    const current = { ...operation, ...(entry && refOf(entry)) };
    const stored = await deps.store.getOperation(tenantId, current.operationId);
    if (stored?.endedAt !== undefined && !changed) {
      throw new ApiError(
        'conflict',
        `The record of "${tenantId}" lists a rotation that has ended. Try again in a minute. If the table was restored, run "nanny rebuild ${tenantId}" first.`,
      );
    }
    // An operation without an item in the table is new, or its request was interrupted, so the item is written now.
    let announced = stored ?? (await announce(context, tenant, current));
    // This request has sped up an existing operation, which is noted in that operation's timeline.
    if (stored !== undefined && changed) {
      announced = await recordMerged(context, stored, operation.message);
      await requestReconcile(deps, tenant);
    }
    return { status: 202, body: { tenant: await documentOf(deps, tenant), operation: announced } };
  },
});

async function readHolders(deps: ApiDeps, tenantId: string) {
  const tenant = await requireTenant(deps, tenantId);
  return { clients: await clientsOf(deps, tenant), lostUntil: await lostUntil(deps, tenant) };
}

/** The state of the rotation after this request. */
function requestedRollover(tenant: TenantRecord, immediately: boolean, reason: string, now: Date): Rollover {
  const rollover = tenant.pki?.rollover;
  if (rollover === undefined) return { phase: 'wanted', since: now.toISOString(), reason, immediately };
  // After phase `wanted` the next CA exists, and its key may be compromised too. `again` makes a second rotation follow.
  if (immediately)
    return { ...rollover, immediately, reason, ...(rollover.phase !== 'wanted' && { again: true }) };
  // Some clients rejected the new CA. The caller repeats the request after restarting them, so check them again now.
  if (rollover.phase === 'grace' && rollover.refusal !== undefined) {
    return { ...rollover, refusal: { ...rollover.refusal, next: now.toISOString() } };
  }
  return rollover;
}
