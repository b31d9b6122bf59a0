// Migrations turn what any release has stored into what the code expects. They run when an item is read, and write
// nothing: the next save stores the result. Code outside this folder knows only today's record.

import { addDeferred, needsNoLease } from '../../features/1-cluster/operations/deferred.ts';
import type { TenantRecord } from '../../model/record/tenant.ts';
import { withAddedFields } from './added-fields.ts';
import { withStagedDeletion } from './deletion.ts';
import { withHandover } from './handover.ts';
import { withVerdictKey } from './question.ts';
import type { StoredRecord } from './stored-record.ts';

/** @param stored an item after `withCurrentLayout`, validated with `storedRecordSchema` */
export const upgradeRecord = (stored: StoredRecord): TenantRecord =>
  withDeferredBackup(withVerdictKey(withStagedDeletion(withHandover(withAddedFields(stored)))));

/** Release 0.1 has a backup or a drill as the record's operation. */
function withDeferredBackup(tenant: TenantRecord): TenantRecord {
  if (tenant.operation === undefined || !needsNoLease(tenant.operation)) return tenant;
  const { operation, ...rest } = tenant;
  return addDeferred(rest, operation);
}
