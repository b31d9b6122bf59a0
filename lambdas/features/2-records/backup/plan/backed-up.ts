import { waitSoon } from '../../../../engine/decide.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { BackupRequestStep } from '../../../../engine/step-sets.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { isPassLost } from './turn.ts';

/**
 * Requests a full snapshot for the current operation and waits for it.
 *
 * @param before describes the step that waits, for the message
 * @returns undefined once the snapshot exists
 */
export function backedUp(
  tenant: TenantRecord,
  now: Date,
  before: string,
): Decision<BackupRequestStep> | undefined {
  const { operation, backups } = tenant;
  const operationId = operation?.operationId;
  if (operationId === undefined || backups?.taken?.operationId === operationId) return undefined;
  const isAskedFor =
    backups?.wanted?.operationId === operationId || backups?.running?.operationId === operationId;
  // The request is in the record, but the message that triggers the backup function was lost, so it is sent again.
  if (isAskedFor && isPassLost(tenant, now)) return step({ kind: 'call-for-backup' });
  return isAskedFor
    ? waitSoon('wait-for-backup', `a full snapshot is taken before ${before}`, 10)
    : step({ kind: 'want-backup', reason: 'before-step', operationId });
}
