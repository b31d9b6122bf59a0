import type { OperationKind } from '../../contracts/api/operation-kinds.ts';
import type { EventCode } from '../../contracts/wire/codes.ts';
import { type DispatchDeps, dispatch, dispatchOnce } from '../engine/dispatch.ts';
import { withCaller, withCallers } from '../features/1-cluster/operations/callers.ts';
import type { ControllerName } from '../model/controller-name.ts';
import type { Operation, TimelineEvent } from '../model/operation.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import type { ApiDeps } from './deps.ts';
import type { Context } from './endpoint.ts';
import { cellOf, changeTenant } from './tenant-access.ts';

export function newOperation(
  context: Context,
  tenantId: string,
  kind: OperationKind,
  message: string,
): Operation {
  const now = context.deps.clock.now().toISOString();
  return {
    operationId: context.deps.ids.ulid(),
    tenantId,
    kind,
    state: 'pending',
    requestedBy: context.caller.arn,
    createdAt: now,
    updatedAt: now,
    message,
    steps: [],
  };
}

/** Adds an event to the timeline, in the caller's name. */
export async function record(
  { deps, caller }: Context,
  operation: Pick<Operation, 'tenantId' | 'operationId'>,
  kind: TimelineEvent['kind'],
  message: string,
  code?: EventCode,
): Promise<void> {
  await deps.store.appendEvent({
    eventId: deps.ids.ulid(),
    tenantId: operation.tenantId,
    at: deps.clock.now().toISOString(),
    kind,
    message,
    ...(code && { code }),
    operationId: operation.operationId,
    requestedBy: caller.arn,
  });
}

/** Records a request that starts no operation. */
export const recordRequest = (
  context: Context,
  tenantId: string,
  message: string,
  code?: EventCode,
): Promise<void> =>
  record(context, { tenantId, operationId: context.deps.ids.ulid() }, 'done', message, code);

/**
 * Records a request that an existing operation carries out too.
 * @returns the operation with the caller's name on it
 */
export async function recordMerged(context: Context, stored: Operation, message: string): Promise<Operation> {
  const { deps, caller } = context;
  const { endedAt, ...rest } = stored;
  const { tenantId, operationId } = stored;
  // A rebuilt record may list an operation that has ended. Its result says nothing about this request.
  const operation: Operation = endedAt === undefined ? stored : { ...rest, state: 'running', message };
  if (operation !== stored) await deps.store.putOperation(operation, { opensAgain: true });
  await record(context, operation, 'decided', message);
  if (withCallers(operation, [caller.arn]) === operation) return operation;
  // The function that performs the operation rewrites its item, and learns the callers from the record.
  await changeTenant(deps, tenantId, (newest) => withCaller(newest, operation, caller.arn));
  const merged = withCallers((await deps.store.getOperation(tenantId, operationId)) ?? operation, [
    caller.arn,
  ]);
  await deps.store.putOperation(merged);
  return merged;
}

/**
 * A lost message only delays the work, because the sweep finds the tenant by its nextCheckAt.
 * @param controller default: the responsible one
 */
export const requestReconcile = (
  deps: ApiDeps,
  tenant: TenantRecord,
  controller?: ControllerName,
): Promise<void> =>
  enqueue(deps, tenant, controller, (dispatcher) =>
    dispatch(
      { dispatcher },
      tenant,
      deps.clock.now(),
      controller ? { kind: 'wanted', controller } : { kind: 'changed' },
    ),
  );

const burstSeconds = 2;

/** For requests that come in bursts. They share one run of the backup function. */
export const requestBackupSoon = (deps: ApiDeps, tenant: TenantRecord): Promise<void> =>
  enqueue(deps, tenant, 'backup', (dispatcher) =>
    dispatchOnce({ ...deps, dispatcher }, tenant, {
      kind: 'retry',
      controller: 'backup',
      seconds: burstSeconds,
    }),
  );

async function enqueue(
  deps: ApiDeps,
  tenant: TenantRecord,
  controller: ControllerName | undefined,
  send: (dispatcher: DispatchDeps['dispatcher']) => Promise<void>,
): Promise<void> {
  try {
    await send(deps.dispatcherOf(cellOf(deps, tenant)));
  } catch (error) {
    deps.log.warn('could not enqueue the tenant; the sweep will find it', {
      tenantId: tenant.tenantId,
      controller,
      error,
    });
  }
}
