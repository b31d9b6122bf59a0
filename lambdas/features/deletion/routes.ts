import * as z from 'zod';
import { type Context, endpoint } from '../../api-kit/endpoint.ts';
import { newOperation, record, requestReconcile } from '../../api-kit/operations.ts';
import { ApiError } from '../../api-kit/problem.ts';
import { requireAccepted } from '../../api-kit/refusals.ts';
import { operationAnswerSchema, tenantParams } from '../../api-kit/schemas.ts';
import { changeTenant, currentOperation } from '../../api-kit/tenant-access.ts';
import { hasActivity } from '../../engine/activity-of.ts';
import { withPhaseOf } from '../../engine/phase.ts';
import { dueAt } from '../../engine/state.ts';
import type { Operation } from '../../model/operation.ts';
import type { TenantRecord } from '../../model/tenant.ts';
import { waitsForFinal } from '../backup/catalogue/last.ts';
import { wantFinal, withoutFinal } from '../backup/plan/final.ts';
import { shorteningOf } from '../backup/routes/own-backups.ts';
import { isCommitted } from '../migration/state.ts';
import { callersOf } from '../operations/callers.ts';
import { specForCopy, withDeferred } from '../operations/deferred.ts';
import { ended } from '../operations/ended.ts';
import { belongsToOtherStack } from './other-stack.ts';

export const deleteTenant = endpoint({
  method: 'delete',
  path: '/v1/tenants/{tenantId}',
  operationId: 'deleteTenant',
  summary: 'Delete a tenant and its cluster',
  description:
    'If the cluster has formed, a final backup is taken first. `finalBackup=false` skips it, even when sent in a ' +
    'later request. Repeating the request returns the same operation. Deletion protection must be turned off ' +
    'first.',
  params: tenantParams,
  query: z.strictObject({ finalBackup: z.enum(['true', 'false']).default('true') }),
  answers: { 202: { description: 'Accepted', schema: operationAnswerSchema } },
  refusals: [404, 409, 422],
  async handle({ params: { tenantId }, query }, context) {
    const { deps } = context;
    const operation = newOperation(context, tenantId, 'delete', 'Waiting to begin');
    const wantsFinalBackup = query.finalBackup === 'true';
    let before: TenantRecord | undefined;
    const { tenant, changed } = await changeTenant(deps, tenantId, (newest) => {
      before = newest;
      if (hasActivity(newest, 'deleting')) {
        // The deletion has begun already. A repeated request can only skip a final backup that is still pending.
        return wantsFinalBackup || !waitsForFinal(newest) ? undefined : withoutFinal(newest);
      }
      if (belongsToOtherStack(newest, context.caller.arn))
        throw new ApiError('conflict', `Another stack has adopted "${tenantId}", so it was not deleted.`);
      requireAccepted(newest, 'delete');
      if (wantsFinalBackup) refuseFenced(newest);
      const now = deps.clock.now();
      const prepared = wantsFinalBackup ? wantFinal(newest, operation.operationId, now) : newest;
      return asDeleting(prepared, operation, now);
    });
    if (hasActivity(before!, 'deleting')) {
      if (changed) {
        const message = `${context.caller.arn} skipped the final backup`;
        await record(context, { tenantId, operationId: tenant.operation!.operationId }, 'decided', message);
      }
      // A repeated request returns the operation in progress. A second message is harmless and replaces a lost one.
      await requestReconcile(deps, tenant);
      const current = (await currentOperation(deps, tenant)) ?? (await rewriteOperation(context, tenant));
      return { status: 202, body: { operation: current ?? operation } };
    }
    await deps.store.putOperation(operation);
    // Tells the timeline which snapshots expire sooner because of the deletion.
    const shortening = await shorteningOf(deps, tenant, 'deletion');
    await record(
      context,
      operation,
      'decided',
      `Deletion requested by ${context.caller.arn}; ${describeFinalBackup(tenant, wantsFinalBackup)}${shortening ? `; ${shortening}` : ''}`,
    );
    await closeSuperseded(context, before!);
    if (waitsForFinal(tenant)) await requestReconcile(deps, tenant, 'backup');
    await requestReconcile(deps, tenant);
    return { status: 202, body: { operation } };
  },
});

function describeFinalBackup(tenant: TenantRecord, wantsFinalBackup: boolean): string {
  if (waitsForFinal(tenant)) return 'a final backup is taken first';
  return wantsFinalBackup ? 'no member can take a final backup' : 'without a final backup';
}

/**
 * A migration may have fenced its source cluster, which then refuses writes. If the tenant were deleted, no alarm would
 * report that the source stays fenced.
 */
function refuseFenced(tenant: TenantRecord): void {
  const { tenantId, migration } = tenant;
  if (migration?.attempt?.fence === undefined || isCommitted(tenant)) return;
  throw new ApiError(
    'conflict',
    `The source of the migration may be fenced. To lift the fence and delete the tenant: nanny migrate abort ${tenantId}. ` +
      `If the source is gone: nanny delete ${tenantId} --yes --no-final-backup`,
  );
}

function asDeleting(stored: TenantRecord, operation: Operation, now: Date): TenantRecord {
  const tenant = dueAt(withDeferred(stored, []), now);
  const at = now.toISOString();
  const others = tenant.status.conditions.filter((condition) => condition.type !== 'Ready');
  const message = 'The tenant is being deleted.';
  const ready = { type: 'Ready', status: 'False', reason: 'Deleting', message, since: at } as const;
  return {
    ...withPhaseOf(tenant, 'deleting', { since: at }, [ready, ...others]),
    // The tombstone (the record of a deleted tenant) keeps this spec for a later restore.
    spec: specForCopy(stored),
    operation: { operationId: operation.operationId, kind: 'delete', callers: callersOf(operation) },
  };
}

/** Writes the operation's item, if the API was interrupted after it had saved the record. */
async function rewriteOperation(context: Context, tenant: TenantRecord): Promise<Operation | undefined> {
  if (tenant.operation?.kind !== 'delete') return undefined;
  const { operationId } = tenant.operation;
  const repaired = {
    ...newOperation(context, tenant.tenantId, 'delete', 'Waiting to begin'),
    operationId,
  };
  await context.deps.store.putOperation(repaired);
  return repaired;
}

/** Ends all running and deferred operations, because the tenant is being deleted. */
async function closeSuperseded(context: Context, before: TenantRecord): Promise<void> {
  for (const { operationId } of [
    ...(before.operation ? [before.operation] : []),
    ...(before.deferred ?? []),
  ]) {
    await abandonOperation(context, before.tenantId, operationId);
  }
}

async function abandonOperation({ deps }: Context, tenantId: string, operationId: string): Promise<void> {
  const current = await deps.store.getOperation(tenantId, operationId);
  if (current === undefined || current.endedAt !== undefined) return;
  const message = 'Abandoned because the tenant is being deleted';
  await deps.store.putOperation(ended(current, 'failed', message, deps.clock.now()));
}
