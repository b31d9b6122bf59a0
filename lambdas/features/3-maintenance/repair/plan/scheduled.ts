import { operationNoun } from '../../../../../contracts/api/wording/operations.ts';
import type { QueueEntry } from '../../../../model/queue-entry.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { opensFor } from '../../../1-cluster/operations/deferred.ts';

/** The queue's entry for an operation that waits for the maintenance window. It needs no turn, so it has no cost. */
export function windowEntryOf(tenant: TenantRecord, now: Date): QueueEntry | undefined {
  for (const entry of tenant.deferred ?? []) {
    const startsAt = opensFor(tenant, entry, now)?.toISOString();
    const reason = `the ${operationNoun(entry.kind)} waits for the maintenance window`;
    if (startsAt !== undefined) return { urgency: 'planned', reason, startsAt };
  }
  return undefined;
}
