import { LeaseLostError } from '../lib/errors.ts';
import type { TenantRecord } from '../model/tenant.ts';
import type { Observation } from '../observe/observation.ts';
import type { Observer } from '../observe/observe.ts';
import { withoutOperation } from '../operation/aside.ts';
import { withBackoff } from '../plan/backoff.ts';
import type { Step } from '../plan/step.ts';
import type { Clock, Dispatcher, Log, TenantStore } from '../ports.ts';
import { checkAge } from '../safety/check-step.ts';
import { perform } from '../steps/perform.ts';
import { tombstoneOf } from '../steps/tombstone.ts';
import type { Controller } from './controller.ts';
import { currentOperation, type Journal } from './journal.ts';
import type { HeldTenant } from './lease.ts';

/** A tenant whose operation has ended is looked at by the sweep soon: did it stay well? */
const firstSweepMs = 60_000;

export interface TakeDeps {
  readonly store: TenantStore;
  readonly dispatcher: Dispatcher;
  readonly clock: Clock;
  readonly log: Log;
}

/**
 * Does one step and saves its result. `ended`: the lease is released or the record removed. `failed`: to be tried again
 * after the record's back-off. `old`: not done, because the observation is too old (S11).
 */
export async function takeStep(
  deps: TakeDeps,
  held: HeldTenant,
  journal: Journal,
  wanted: Step,
  { name: controller, performers, withoutLease }: Pick<Controller, 'name' | 'performers' | 'withoutLease'>,
  observation: Observation,
  observer: Pick<Observer, 'namesFailed'>,
): Promise<'again' | 'failed' | 'ended' | 'old'> {
  const startedAt = deps.clock.now();
  const tenant = held.tenant();
  const fresh = checkAge(observation, startedAt);
  if (!fresh.allowed) {
    journal.refused(wanted.kind, fresh.rule, fresh.reason);
    return 'old';
  }
  if (wanted.kind === 'close-operation') {
    const { operationId, cancelled } = currentOperation(tenant, controller) ?? {};
    // Closed before it leaves the record: after a crash in between it is closed once more.
    if (cancelled !== undefined) await journal.close('failed', `${cancelled}; the cluster is as it was`);
    else await journal.close(wanted.failed ? 'failed' : 'succeeded', wanted.message, wanted.report);
    let isOurs = false;
    await held.finish(
      (stored) => {
        const rest = withoutOperation(stored, operationId);
        isOurs = rest !== stored;
        return rest;
      },
      new Date(deps.clock.now().getTime() + firstSweepMs),
    );
    if (isOurs && wanted.failed && cancelled === undefined) journal.countFailure();
    return 'ended';
  }
  if (wanted.kind === 'remove-record') {
    await closeOtherOperations(deps, tenant);
    journal.event('done', 'The tenant is deleted.');
    await journal.close('succeeded', 'The tenant is deleted.');
    await deps.store.putTombstone(tombstoneOf(tenant, deps.clock.now()));
    // Before the record goes: after that, a new tenant of this name can take the place in the cell, and has to keep it.
    await deps.store.releaseCell(tenant.cell, tenant.tenantId);
    await held.remove();
    // If the message is lost, the alarms go with the hourly search for alarms without a tenant.
    await deps.dispatcher.enqueue(tenant.tenantId, 'alarms');
    return 'ended';
  }
  try {
    // Closed before it leaves the record, as above.
    if (wanted.kind === 'end-remediation') await journal.close('succeeded', wanted.message);
    const outcome = await perform(performers, wanted, { tenant, observation, now: startedAt });
    if (outcome.namesFailed !== undefined) observer.namesFailed(outcome.namesFailed);
    if (outcome.mutate !== undefined && outcome.notYet === undefined) {
      const saved = await held.save(outcome.mutate, { anyController: outcome.recordsWhatExists ?? false });
      // Without a lease, two passes may do the same step: only the one that saved it tells of it.
      if (withoutLease !== undefined && !saved) return 'again';
    }
    if (wanted.kind === 'begin-remediation' && tenant.remediation !== undefined) journal.retitle(wanted.what);
    if (outcome.notYet !== undefined) {
      journal.waiting(wanted.kind, outcome.notYet);
    } else if (wanted.kind === 'end-remediation') {
      // Its operation is closed: nothing may be written to it any more.
      journal.event('done', outcome.message);
    } else if (outcome.failure === undefined) {
      journal.done(wanted.kind, outcome.message, startedAt, outcome.event);
    } else {
      journal.failed(wanted.kind, outcome.failure, startedAt);
      return 'failed';
    }
    return 'again';
  } catch (error) {
    if (error instanceof LeaseLostError) throw error;
    const reason = error instanceof Error ? error.message : String(error);
    deps.log.warn(`${wanted.kind} failed`, { tenantId: tenant.tenantId, error: reason });
    const told = withoutLease?.failure(held.tenant())?.reason;
    const noted = withoutLease?.withFailure ?? withBackoff;
    await held.save((stored) => noted(stored, `${wanted.kind}: ${reason}`, startedAt));
    // Without an operation, the journal cannot see whether this failure was told already: the record can.
    const again = told !== undefined && told === withoutLease?.failure(held.tenant())?.reason;
    if (!again || currentOperation(tenant, controller) !== undefined)
      journal.failed(wanted.kind, reason, startedAt);
    return 'failed';
  }
}

/** An operation that delete has overtaken would stay `running` in people's eyes for ever. */
async function closeOtherOperations(deps: TakeDeps, tenant: TenantRecord): Promise<void> {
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
