import { operationNoun } from '../../../../contracts/api/wording/operations.ts';
import { wasCancelled } from '../../../../contracts/wire/released-texts.ts';
import { endpoint } from '../../../api-kit/endpoint.ts';
import { record, requestReconcile } from '../../../api-kit/operations.ts';
import { ApiError } from '../../../api-kit/problem.ts';
import { reasonBody } from '../../../api-kit/reason-body.ts';
import { errorOf, whyNoCancellation } from '../../../api-kit/refusals.ts';
import { tenantAnswerSchema } from '../../../api-kit/schemas.ts';
import { changeTenant, documentOf } from '../../../api-kit/tenant-access.ts';
import type { Operation } from '../../../model/operation.ts';
import { dueNow } from '../../../model/record/engine.ts';
import { needsNoLease } from '../../1-cluster/operations/deferred.ts';
import { ended } from '../../1-cluster/operations/ended.ts';
import { operationParams, ownOperation } from '../../1-cluster/operations/routes/history.ts';
import { cancel } from './cancel.ts';

export const cancelOperation = endpoint({
  method: 'post',
  path: '/v1/tenants/{tenantId}/operations/{operationId}/cancel',
  operationId: 'cancelOperation',
  access: { role: 'operator', scope: 'tenant' },
  summary: 'Cancel an operation',
  description:
    'An operation that is waiting or has changed nothing yet ends immediately (200), with state `failed` and a ' +
    'message that names the caller. A scale, resize or replacement that has started first rolls back its changes, ' +
    'with the same safety checks, and then ends (202). An operation that cannot be interrupted safely continues: ' +
    '409 `not-cancellable` says why, and when it will end. Repeating the request returns the same response.',
  params: operationParams,
  body: reasonBody,
  answers: {
    200: { description: 'The operation has ended', schema: tenantAnswerSchema },
    202: {
      description: 'The operation rolls back its changes and then ends',
      schema: tenantAnswerSchema,
    },
  },
  refusals: [404, 409, 413, 415, 422],
  async handle({ params: { tenantId, operationId }, body: { reason } }, context) {
    const { deps, caller } = context;
    const stored = await ownOperation(context, tenantId, operationId);
    const why = `Cancelled by ${caller.arn}${reason === undefined ? '' : `: ${reason}`}`;
    let rollsBack = false;
    const { tenant, changed } = await changeTenant(deps, tenantId, (newest) => {
      const refusal = whyNoCancellation(newest, stored);
      if (refusal !== undefined) throw errorOf(refusal);
      const ending = cancel(newest, operationId, why);
      rollsBack = ending.kind === 'turned';
      // Nothing is saved if the operation is no longer in the record, or is rolling back already.
      return !('tenant' in ending) || ending.tenant === newest
        ? undefined
        : dueNow(ending.tenant, deps.clock.now());
    });
    const answer = async (status: 200 | 202, operation: Operation) => ({
      status,
      body: { tenant: await documentOf(deps, tenant), operation },
    });
    // The operation had ended before this request. If it was cancelled, this is a repeat and gets the same answer.
    if (!rollsBack && stored.endedAt !== undefined) {
      if (wasCancelled(stored)) return answer(200, stored);
      throw new ApiError(
        'conflict',
        `The ${operationNoun(stored.kind)} of "${tenantId}" has already ended (${stored.state}): ${stored.message}`,
      );
    }
    if (changed) {
      const then = rollsBack ? 'its changes are being rolled back' : 'it had not started';
      await record(
        context,
        stored,
        'decided',
        `The ${stored.kind} ends. ${why}; ${needsNoLease(stored) ? 'the cluster is unchanged' : then}`,
      );
    }
    // An earlier call may have been interrupted after it changed the record, so the operation's item is always ended.
    const operation = rollsBack ? stored : ended(stored, 'failed', why, deps.clock.now());
    if (!rollsBack) await deps.store.putOperation(operation);
    await requestReconcile(deps, tenant, needsNoLease(stored) ? 'backup' : undefined);
    return answer(rollsBack ? 202 : 200, operation);
  },
});
