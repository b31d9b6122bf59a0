import { withoutFullStop } from '../../contracts/lib/full-stop.ts';
import { questionOf } from '../features/4-lifecycle/handover/approval.ts';
import { awaitsFinalBackup } from '../model/deletion.ts';
import type { Operation } from '../model/operation.ts';
import { handoverOf } from '../model/record/handover.ts';
import type { TenantRecord } from '../model/record/tenant.ts';

/** A small tenant is saved within this time, so its progress is shown without advice. */
const adviceAfterMs = 30_000;

export const howToSkipFinalBackup = (tenantId: string): string =>
  `To delete without the final backup, which may lose writes: nanny delete ${tenantId} --yes --no-final-backup`;

/**
 * Adds to the message of a deletion what its final backup waits for, and how to do without it. That is done when the
 * operation is read, because no function writes to it while a repair or another operation has the tenant.
 */
export function withDeletionProgress(
  operation: Operation,
  tenant: TenantRecord | undefined,
  now: Date,
): Operation {
  const isOpenDeletion = operation.kind === 'delete' && operation.endedAt === undefined;
  if (!isOpenDeletion || tenant === undefined || !awaitsFinalBackup(tenant)) return operation;
  const obstacle = obstacleOf(tenant);
  const isSlow = now.getTime() - Date.parse(operation.createdAt) > adviceAfterMs;
  if (obstacle === undefined && !isSlow) return operation;
  const progress = withoutFullStop(obstacle ?? operation.message);
  return { ...operation, message: `${progress}. ${howToSkipFinalBackup(tenant.tenantId)}` };
}

/** The other work that has the tenant. */
function obstacleOf(tenant: TenantRecord): string | undefined {
  const { tenantId, operation, remediation, paused } = tenant;
  const waitsFor = (what: string): string => `The final backup waits for ${what}`;
  const question = questionOf(tenant);
  if (question !== undefined)
    return waitsFor(`an approval (nanny approve ${tenantId} --question ${question.id}): ${question.text}`);
  if (operation !== undefined && operation.kind !== 'delete')
    return waitsFor(`the end of operation ${operation.operationId} (${operation.kind})`);
  if (remediation === undefined || handoverOf(tenant)?.cause === 'hibernate') return undefined;
  const repair = remediation.kind === 'recover' ? 'a recovery' : 'a repair';
  const pause = paused === undefined ? '' : `, which is paused (nanny resume ${tenantId})`;
  return waitsFor(`${repair}${pause}: ${remediation.reason}`);
}
