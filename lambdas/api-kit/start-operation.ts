import type { OperationKind } from '../../contracts/api/operation-kinds.ts';
import type { Wanted } from '../../contracts/spec/spec.ts';
import { callersOf } from '../features/1-cluster/operations/callers.ts';
import {
  type Deferred,
  needsNoLease,
  opensFor,
  settled,
  withDeferred,
} from '../features/1-cluster/operations/deferred.ts';
import { describeWindow } from '../features/1-cluster/operations/plan.ts';
import type { Operation } from '../model/operation.ts';
import { dueAt, dueNow, firstCheckMs } from '../model/record/engine.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import type { Context } from './endpoint.ts';
import { record, requestReconcile } from './operations.ts';

/**
 * Adds the operation to the record and makes the tenant due shortly. An operation that must wait for the maintenance
 * window is deferred immediately.
 * @param before the previous values of the changed spec fields
 */
export const withOperation = (
  tenant: TenantRecord,
  operation: Operation,
  now: Date,
  before?: Wanted,
): TenantRecord =>
  settled(
    {
      ...dueAt(tenant, now.getTime() + firstCheckMs),
      operation: {
        operationId: operation.operationId,
        kind: operation.kind,
        ...(operation.fast && { fast: operation.fast }),
        ...(before && { before }),
        since: now.toISOString(),
        callers: callersOf(operation),
      },
    },
    now,
  );

/** The fields that an operation's own item shares with its entry in the record. */
export const refOf = ({
  operationId,
  kind,
  fast,
}: Pick<Deferred, 'operationId' | 'kind' | 'fast'>): Pick<Operation, 'operationId' | 'kind' | 'fast'> => ({
  operationId,
  kind,
  ...(fast && { fast }),
});

const replacesMembers: readonly OperationKind[] = ['scale', 'resize', 'patch', 'replace'];

/**
 * Lets running and deferred operations that replace members skip the wait for clients. Undefined if none is waiting.
 */
export function hurried(tenant: TenantRecord, now: Date): TenantRecord | undefined {
  const { operation, deferred } = tenant;
  const waits = (entry: Deferred): boolean => !entry.fast && replacesMembers.includes(entry.kind);
  const hurry = (entry: Deferred): Deferred => (waits(entry) ? { ...entry, fast: true } : entry);
  if (![...(operation ? [operation] : []), ...(deferred ?? [])].some(waits)) return undefined;
  const next = {
    ...withDeferred(tenant, deferred?.map(hurry) ?? []),
    ...(operation && { operation: hurry(operation) }),
  };
  return dueNow(next, now);
}

export const hurriedText = 'old members are removed without waiting for clients to discover the new ones';

/** Writes an operation of the record into its own item and the timeline, and sends the tenant to its controller. */
export async function announce(context: Context, tenant: TenantRecord, asked: Operation): Promise<Operation> {
  const { deps } = context;
  const deferred = tenant.deferred?.find(({ operationId }) => operationId === asked.operationId);
  const opens = deferred && opensFor(tenant, deferred, deps.clock.now());
  const operation = opens
    ? {
        ...asked,
        message: `${asked.message}; ${describeWindow(opens)}, and it does not block other operations until then`,
      }
    : asked;
  await deps.store.putOperation(operation);
  await record(context, operation, 'decided', operation.message);
  await requestReconcile(deps, tenant, needsNoLease(operation) ? 'backup' : undefined);
  return operation;
}
