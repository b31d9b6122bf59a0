import { withoutBackoff } from '../engine/backoff.ts';
import { dispatch } from '../engine/dispatch.ts';
import type { Step } from '../engine/step.ts';
import { describeUnchanged } from '../features/1-cluster/health/outage.ts';
import { keepSuspects } from '../features/2-records/backup/steps/suspect.ts';
import { withDeletionTakenUp } from '../features/4-lifecycle/deletion/changes.ts';
import { tombstoneOf } from '../features/4-lifecycle/deletion/steps/tombstone.ts';
import { withoutOperation } from '../features/4-lifecycle/handover/supersede.ts';
import { billedOf } from '../features/5-oversight/usage/history.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import type { ReconcileDeps } from './deps.ts';
import { finish, type Pass } from './pass.ts';

// The handlers of the two steps that end a reconcile. Unlike the handlers in steps/, they need the journal and the lease.

export async function closeOperation(
  pass: Pass,
  step: Extract<Step, { kind: 'close-operation' }>,
): Promise<void> {
  const { access, controller, held, journal } = pass;
  const { operationId, cancelled } = access.operationOf(held.tenant()) ?? {};
  // Close the operation before it leaves the record. After a crash in between, it is closed again.
  if (cancelled !== undefined) await journal.close('failed', describeUnchanged(held.tenant(), cancelled));
  else await journal.close(step.failed ? 'failed' : 'succeeded', step.message, step.report);
  let wasOnRecord = false;
  await finish(pass, (stored) => {
    const rest = withDeletionTakenUp(withoutOperation(stored, operationId));
    wasOnRecord = rest !== stored;
    // Failures of the operation's steps must not count as stuck work afterwards.
    return wasOnRecord && rest.schedule.backoff?.controller === controller.name ? withoutBackoff(rest) : rest;
  });
  if (wasOnRecord && step.failed && cancelled === undefined) journal.countFailure();
  await followUp(pass);
}

export async function removeRecord(pass: Pass): Promise<void> {
  const { deps, held, journal } = pass;
  const tenant = held.tenant();
  await closeOtherOperations(deps, tenant);
  journal.event('done', 'The tenant is deleted.');
  await journal.close('succeeded', 'The tenant is deleted.');
  await keepSuspects(deps.store, tenant);
  const tombstone = tombstoneOf(tenant, deps.clock.now());
  await deps.store.putTombstone(tombstone);
  const { id, tenantId, deletedAt } = tombstone;
  const {
    createdAt,
    spec: { labels },
  } = tenant;
  await deps.store.putDeleted({
    id: id!,
    tenantId,
    createdAt,
    deletedAt,
    ...(labels && { labels }),
    billed: billedOf(tenant),
  });
  // No sweep will take it off the list from which a storm is counted (S8).
  await deps.store.noteUnhealthy(tenant.cell, tenantId, undefined);
  // Release the slot in the cell first. Once the record is gone, the slot may belong to a new tenant with the same name.
  await deps.store.releaseCell(tenant.cell, tenant.tenantId);
  await held.remove();
  // If this message is lost, the hourly search for orphaned alarms removes the tenant's alarms.
  await dispatch(deps, tenant, deps.clock.now(), { kind: 'wanted', controller: 'alarms' });
  await followUp(pass);
}

const followUp = ({ deps, controller, held }: Pass): Promise<void> =>
  dispatch(deps, held.tenant(), deps.clock.now(), { kind: 'ended', controller: controller.name });

/** Fails the operations that the deletion interrupted. They would otherwise be listed as `running` forever. */
async function closeOtherOperations(deps: ReconcileDeps, tenant: TenantRecord): Promise<void> {
  const { items } = await deps.store.listOperations(tenant.tenantId, { limit: 20 });
  const at = deps.clock.now().toISOString();
  await Promise.all(
    items
      .filter((operation) => operation.operationId !== tenant.operation?.operationId)
      .filter((operation) => operation.state === 'pending' || operation.state === 'running')
      .map((operation) =>
        deps.store.putOperation({
          ...operation,
          state: 'failed',
          message: 'The tenant was deleted before this was finished.',
          updatedAt: at,
          endedAt: at,
        }),
      ),
  );
}
