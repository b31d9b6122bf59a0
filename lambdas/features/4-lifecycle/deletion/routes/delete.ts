import * as z from 'zod';
import { abandonedForDeletion, withHandoverCancelled } from '../../../../api-kit/cancel-for-deletion.ts';
import { howToSkipFinalBackup } from '../../../../api-kit/deletion-progress.ts';
import { type Context, endpoint } from '../../../../api-kit/endpoint.ts';
import { newOperation, record, requestReconcile } from '../../../../api-kit/operations.ts';
import { ApiError } from '../../../../api-kit/problem.ts';
import { requireAccepted } from '../../../../api-kit/refusals.ts';
import { operationAnswerSchema } from '../../../../api-kit/schemas.ts';
import { changeTenant } from '../../../../api-kit/tenant-access.ts';
import {
  awaitsFinalBackup,
  deletionOf,
  expectsNoCluster,
  isBeingDeleted,
} from '../../../../model/deletion.ts';
import type { Operation } from '../../../../model/operation.ts';
import { dueAt } from '../../../../model/record/engine.ts';
import { isCommitted } from '../../../../model/record/migration.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { callersOf } from '../../../1-cluster/operations/callers.ts';
import { ended } from '../../../1-cluster/operations/ended.ts';
import { snapshotFailingSince } from '../../../2-records/backup/plan/hibernated.ts';
import { shorteningOf } from '../../../2-records/backup/routes/own-backups.ts';
import { asDeleting, hasWritesToSave, withPendingDeletion } from '../changes.ts';
import { belongsToOtherStack } from '../other-stack.ts';

export const deleteTenant = endpoint({
  method: 'delete',
  path: '/v1/tenants/{tenantId}',
  operationId: 'deleteTenant',
  schemaNames: { response: 'OperationAccepted' },
  access: { role: 'owner', scope: 'tenant' },
  summary: 'Delete a tenant and its cluster',
  description:
    'The cluster is stopped first, and a final backup with every acknowledged write is taken. Nothing is removed ' +
    'until that has succeeded. `finalBackup=false` skips it, even when sent in a later request. Repeating the ' +
    'request returns the same operation. Deletion protection must be turned off first.',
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
      const now = deps.clock.now();
      if (!isBeingDeleted(newest)) return dueAt(withDeletion(newest, operation, wantsFinalBackup, now), now);
      // A repeated request can only skip a final backup that is still pending.
      const skips = !wantsFinalBackup && (awaitsFinalBackup(newest) || expectsNoCluster(newest));
      return skips ? dueAt(asDeleting(newest, deletionOf(newest)!, now), now) : undefined;
    });
    if (isBeingDeleted(before!)) {
      const current = (await storedDeletion(context, tenant)) ?? operation;
      if (changed) {
        await record(context, current, 'decided', `${context.caller.arn} skipped the final backup`);
        await closeSuperseded(context, before!, tenant);
      }
      // A repeated request returns the operation in progress. A second message is harmless and replaces a lost one.
      await requestReconcile(deps, tenant);
      return { status: 202, body: { operation: current } };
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
    await closeSuperseded(context, before!, tenant);
    await requestReconcile(deps, tenant);
    return { status: 202, body: { operation } };
  },
});

/** @throws ApiError */
function withDeletion(
  tenant: TenantRecord,
  operation: Operation,
  wantsFinalBackup: boolean,
  now: Date,
): TenantRecord {
  if (belongsToOtherStack(tenant, operation.requestedBy))
    throw new ApiError('conflict', `Another stack has adopted "${tenant.tenantId}", so it was not deleted.`);
  requireAccepted(tenant, 'delete');
  const { operationId, kind, createdAt: since } = operation;
  const deletion = { operationId, kind, since, callers: callersOf(operation) };
  if (!wantsFinalBackup) return asDeleting(tenant, deletion, now);
  refuseFenced(tenant);
  refuseLostSnapshot(tenant);
  return hasWritesToSave(tenant)
    ? withPendingDeletion(withHandoverCancelled(tenant), deletion)
    : asDeleting(tenant, deletion, now, { expectsNoCluster: true });
}

function describeFinalBackup(tenant: TenantRecord, wantsFinalBackup: boolean): string {
  if (awaitsFinalBackup(tenant)) return 'a final backup is taken first';
  return wantsFinalBackup ? 'no write has to be saved' : 'without a final backup';
}

/** The snapshot of a hibernated tenant is its final backup. Without it, the kept disks may have the only copy. */
function refuseLostSnapshot(tenant: TenantRecord): void {
  if (snapshotFailingSince(tenant) === undefined) return;
  const { tenantId } = tenant;
  throw new ApiError(
    'conflict',
    `The hibernation snapshot of "${tenantId}" is missing or damaged, so it cannot be the final backup. ` +
      `See docs/runbooks/backup-not-proven.md. ${howToSkipFinalBackup(tenantId)}`,
  );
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

/** The item of the deletion. It is written again if the API was interrupted after it had saved the record. */
async function storedDeletion(context: Context, tenant: TenantRecord): Promise<Operation | undefined> {
  const { store } = context.deps;
  const { operationId } = deletionOf(tenant) ?? {};
  if (operationId === undefined) return undefined;
  const stored = await store.getOperation(tenant.tenantId, operationId);
  if (stored !== undefined) return stored;
  const repaired = { ...newOperation(context, tenant.tenantId, 'delete', 'Waiting to begin'), operationId };
  await store.putOperation(repaired);
  return repaired;
}

const operationIdsOf = ({ operation, deferred = [] }: TenantRecord): string[] =>
  [operation, ...deferred].flatMap((entry) => entry?.operationId ?? []);

/** Ends the operations that the request has taken off the record. */
async function closeSuperseded(context: Context, before: TenantRecord, after: TenantRecord): Promise<void> {
  for (const operationId of operationIdsOf(before)) {
    if (!operationIdsOf(after).includes(operationId))
      await abandonOperation(context, before.tenantId, operationId);
  }
}

async function abandonOperation({ deps }: Context, tenantId: string, operationId: string): Promise<void> {
  const current = await deps.store.getOperation(tenantId, operationId);
  if (current === undefined || current.endedAt !== undefined) return;
  await deps.store.putOperation(ended(current, 'failed', abandonedForDeletion, deps.clock.now()));
}
