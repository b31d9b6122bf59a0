/** The operation in the answer to a request that changes nothing. Callers wait for it, so it must concern their request. */

import { changedFields, type SpecInput } from '../../../../contracts/api/requests/spec-input.ts';
import { type FieldName, isWork, specFields } from '../../../../contracts/spec/spec.ts';
import type { Context } from '../../../api-kit/endpoint.ts';
import { newOperation } from '../../../api-kit/operations.ts';
import { hasActivity } from '../../../engine/activity-of.ts';
import type { Deferred } from '../../../features/1-cluster/operations/deferred.ts';
import { ended } from '../../../features/1-cluster/operations/ended.ts';
import type { Operation } from '../../../model/operation.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { isOf } from '../../../model/tenant-identity.ts';

/** PUT declares a spec, and keeps what the control plane has changed since. PATCH sets exactly the values that it has. */
export type SpecRequest = 'declaration' | 'change';

/** The running or deferred operation that has yet to give the tenant one of these values. */
export function pendingFor(tenant: TenantRecord, input: SpecInput, how: SpecRequest): Deferred | undefined {
  const { operation, deferred = [], spec } = tenant;
  const entries: Deferred[] = [...(operation ? [operation] : []), ...deferred];
  return entries.find(({ kind, before, wanted, cancelled }) => {
    if (kind === 'create') return true;
    if (cancelled !== undefined) return false;
    const { version, ...others } = input;
    if (kind !== 'patch') return Object.keys(others).some((name) => name in { ...before, ...wanted });
    // A change with the current version asks for the newest image too.
    if (version === undefined || how === 'change') return version !== undefined;
    return changedFields({ version }, { ...spec, version: before?.version ?? spec.version }).length > 0;
  });
}

const nothingToChange = 'Nothing to change';

/**
 * The operation that is still working towards the request, or else one that has succeeded. It is always stored, so that
 * a caller can poll it. Only a tenant that has failed gets a failed one.
 */
export async function operationForSameSpec(
  context: Context,
  tenant: TenantRecord,
  input: SpecInput,
  how: SpecRequest,
): Promise<Operation> {
  const { store, clock } = context.deps;
  const { tenantId, status } = tenant;
  const pending = pendingFor(tenant, input, how);
  if (pending !== undefined) return itemOf(context, tenant, pending);
  const waiting = (input.auth ?? input.users) && tenant.users?.waiting?.at(-1);
  if (waiting) return itemOf(context, tenant, { ...waiting, kind: 'update' });
  const state = hasActivity(tenant, 'failed') ? 'failed' : 'succeeded';
  const { items } = await store.listOperations(tenantId, { limit: 100 });
  const own = items.filter((operation) => isOf(tenant.id, operation) && operation.state === state);
  const names = how === 'change' ? (Object.keys(input) as FieldName[]) : [];
  const kinds: readonly string[] = names.filter(isWork).map((name) => specFields[name].change);
  const message = state === 'failed' && 'reason' in status ? status.reason : nothingToChange;
  const earlier =
    own.find(({ kind }) => kinds.includes(kind)) ??
    own.find(({ kind }) => kind === 'create') ??
    own.find((operation) => operation.message === message);
  if (earlier !== undefined) return earlier;
  const operation = ended(newOperation(context, tenantId, 'update', ''), state, message, clock.now());
  await store.putOperation(operation);
  return operation;
}

async function itemOf(
  context: Context,
  { tenantId, createdAt }: TenantRecord,
  { operationId, kind }: Deferred,
): Promise<Operation> {
  const { store } = context.deps;
  const stored = await store.getOperation(tenantId, operationId);
  if (stored) return stored;
  // The API was interrupted after writing the record and before writing the operation's item, so write the item now.
  const repaired = {
    ...newOperation(context, tenantId, kind, 'Waiting to begin'),
    operationId,
    ...(kind === 'create' && { createdAt }),
  };
  await store.putOperation(repaired);
  return repaired;
}
