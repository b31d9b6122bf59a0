import type { TenantStore } from '../../../../engine/ports/tenant-store.ts';
import type { Operation } from '../../../../model/operation.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { ended } from '../ended.ts';

/** Longer than a function takes between writing the tenant's record and writing the operation's item. */
const graceMs = 5 * 60_000;

const message =
  "The tenant's record no longer lists this operation, so it cannot continue. The record was lost or restored to an earlier time.";

function isOrphaned(operation: Operation, tenant: TenantRecord | undefined, now: Date): boolean {
  if (operation.endedAt !== undefined || now.getTime() - Date.parse(operation.updatedAt) < graceMs)
    return false;
  const listed = [
    tenant?.operation,
    tenant?.remediation,
    ...(tenant?.deferred ?? []),
    ...(tenant?.users?.waiting ?? []),
  ];
  return !listed.some((entry) => entry?.operationId === operation.operationId);
}

/**
 * The operation as callers see it. No function works on an open operation that the tenant's record does not list, so it
 * is reported as failed. The item is not changed: if the record is repaired, the operation continues.
 */
export async function reportedOperation(
  store: Pick<TenantStore, 'getOperation'>,
  operation: Operation,
  tenant: TenantRecord | undefined,
  now: Date,
): Promise<Operation> {
  if (!isOrphaned(operation, tenant, now)) return operation;
  // An operation is closed before it leaves the record. It may have ended between the caller's two reads.
  const newest = (await store.getOperation(operation.tenantId, operation.operationId)) ?? operation;
  return isOrphaned(newest, tenant, now)
    ? ended(newest, 'failed', message, new Date(newest.updatedAt))
    : newest;
}
