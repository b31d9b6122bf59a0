// Several callers may request the same operation. The operation's item lists all of them. Its entry in the tenant's
// record has a copy of that list, with a limited number and length of names.

import type { Operation } from '../../../model/operation.ts';
import { callerLimits } from '../../../model/record/operations.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

type Ref = NonNullable<TenantRecord['operation']>;

const truncated = (caller: string): string => caller.slice(0, callerLimits.characters);

/** The `callers` of an operation's entry in the record. */
export const callersOf = ({ requestedBy, alsoRequestedBy = [] }: Operation): string[] =>
  [requestedBy, ...alsoRequestedBy].map(truncated).slice(0, callerLimits.count);

/** Adds callers that the operation does not name yet. */
export function withCallers(operation: Operation, callers: readonly string[] = []): Operation {
  const { requestedBy, alsoRequestedBy = [] } = operation;
  const known = [requestedBy, ...alsoRequestedBy].map(truncated);
  const added = callers.filter((caller) => !known.includes(truncated(caller)));
  return added.length === 0 ? operation : { ...operation, alsoRequestedBy: [...alsoRequestedBy, ...added] };
}

/** Notes a further caller in the entry of a current or deferred operation. Undefined if there is nothing to note. */
export function withCaller(
  tenant: TenantRecord,
  operation: Operation,
  caller: string,
): TenantRecord | undefined {
  const entry = [tenant.operation, ...(tenant.deferred ?? [])].find(
    (each) => each?.operationId === operation.operationId,
  );
  const before = entry?.callers ?? callersOf(operation);
  if (!entry || before.includes(truncated(caller)) || before.length >= callerLimits.count) return undefined;
  const noted = <T extends Ref>(each: T): T =>
    each === entry ? { ...each, callers: [...before, truncated(caller)] } : each;
  return {
    ...tenant,
    ...(tenant.operation && { operation: noted(tenant.operation) }),
    ...(tenant.deferred && { deferred: tenant.deferred.map(noted) }),
  };
}
