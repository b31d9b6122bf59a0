import { plural } from '../../../../contracts/api/amounts.ts';
import { labelsOf } from '../../../../contracts/api/team-labels.ts';
import { messageOf } from '../../../../contracts/lib/errors.ts';
import type { Clock } from '../../../engine/ports/clock.ts';
import type { EventSink, PendingEvent, PendingEvents } from '../../../engine/ports/events.ts';
import type { TenantStore } from '../../../engine/ports/tenant-store.ts';
import type { Operation } from '../../../model/operation.ts';
import { type Team, teamOf } from '../../../model/team.ts';
import { isOf } from '../../../model/tenant-identity.ts';
import { eventSource, operationEvent } from './event.ts';

export interface PublishDeps {
  readonly deployment: string;
  readonly store: Pick<TenantStore, 'get' | 'getOperation' | 'getTombstone' | 'listHistory'>;
  readonly teams?: readonly Team[];
  readonly pending: PendingEvents;
  readonly sink: EventSink;
  readonly clock: Pick<Clock, 'now'>;
}

const batchSize = 25;
/**
 * How long a claimed event is left to its publisher. That is longer than the calls for one event take with all retries.
 */
const retryMs = 100_000;

/**
 * Publishes the events of the operations that have ended. No controller waits for this, and an event that fails stays
 * pending without holding up the others.
 * @returns the number of entries that were handled
 * @throws AggregateError at the end, if any has failed
 */
export async function publishEvents(deps: PublishDeps, deadline: Date): Promise<number> {
  const results: PromiseSettledResult<void>[] = [];
  while (deps.clock.now() < deadline) {
    const batch = await deps.pending.due(deps.clock.now(), batchSize);
    const settled = await Promise.allSettled(batch.map((entry) => publish(deps, entry)));
    results.push(...settled);
    // Stop when nothing more is due, or when a whole batch has failed.
    if (batch.length < batchSize || settled.every(({ status }) => status === 'rejected')) break;
  }
  const errors = results.flatMap((result) => (result.status === 'rejected' ? [result.reason] : []));
  if (errors.length > 0)
    throw new AggregateError(
      errors,
      `${plural(errors.length, 'event')} will be tried again: ${messageOf(errors[0])}`,
    );
  return results.length;
}

/**
 * The receipt (`notePublished`) prevents a second event when an operation is closed again. Only a failure between the call
 * and the receipt duplicates an event.
 */
async function publish(deps: PublishDeps, entry: PendingEvent): Promise<void> {
  const { store, pending, sink, clock } = deps;
  const claimed = await pending.claim(entry, new Date(clock.now().getTime() + retryMs));
  if (claimed === undefined) return;
  const operation = await store.getOperation(entry.tenantId, entry.operationId);
  if (operation?.endedAt !== undefined && !(await pending.wasPublished(operation))) {
    const { type, detail } = operationEvent(operation, await circumstancesOf(deps, operation));
    await sink.publish(eventSource, type, detail);
    await pending.notePublished(operation);
  }
  await pending.remove(claimed);
}

/** Reads what the event needs besides the operation: the tenant, its labels, and the writes that were discarded. */
async function circumstancesOf({ store, deployment, teams }: PublishDeps, operation: Operation) {
  const { tenantId, operationId, createdAt } = operation;
  const current = await store.get(tenantId);
  // The tenant may have been deleted since, and its name may belong to a new one.
  const tenant = current && isOf(current.id, operation) ? current : undefined;
  const spec = (tenant ?? (await store.getTombstone(tenantId)))?.spec;
  const labels = labelsOf(teamOf(teams, tenantId), spec?.labels);
  // The discarded writes are in timeline events. The newest of those may still be in the record's outbox. The stored
  // history is read, newest first, back to the beginning of the operation.
  const events = new Map((tenant?.outbox ?? []).map((event) => [event.eventId, event]));
  for (let cursor: string | undefined; ; ) {
    const page = await store.listHistory(tenantId, { limit: 20, cursor });
    for (const event of page.items) events.set(event.eventId, event);
    cursor = page.cursor;
    if (cursor === undefined || page.items.some(({ at }) => at < createdAt)) break;
  }
  const discarded = [...events.values()]
    .filter((event) => event.operationId === operationId)
    .sort((a, b) => a.at.localeCompare(b.at))
    .flatMap((event) => event.discarded ?? []);
  return { deployment, tenant, labels, discarded };
}
