import { incarnationOfKey } from '../../../contracts/backup/keys.ts';
import { type Handover, handoverOf } from '../../model/record/handover.ts';
import type { RestoreSource } from '../../model/record/restore-source.ts';
import type { TenantRecord } from '../../model/record/tenant.ts';
import type { CompletedRecord } from './stored-record.ts';

/**
 * Converts a recovery, restore, hibernation or wake that release 0.2 or earlier has begun. A source that it has saved
 * is kept as a candidate, and is verified unless the old cluster is gone already. Its approval counts for the
 * recovery itself, but not for a loss, because it was not tied to a revision.
 */
export function withHandover(stored: CompletedRecord): TenantRecord {
  // This runs for every record that is read, so an unchanged record is not copied.
  const handover = handoverOf(stored) ?? begunHandover(stored);
  const hasOldFields = (stored.question ?? stored.hibernation ?? stored.remediation?.recovery) !== undefined;
  if (handover === stored.handover && !hasOldFields) return stored;
  const { question: _q, hibernation: _h, handover: _ended, ...tenant } = stored;
  const { recovery: _r, approved: _a, reseedFailed: _f, ...remediation } = stored.remediation ?? {};
  return {
    ...tenant,
    ...(stored.remediation && { remediation: remediation as typeof stored.remediation }),
    ...(handover && { handover }),
  };
}

function begunHandover(tenant: CompletedRecord): Handover | undefined {
  const { operation, restore, hibernation, incarnation, status } = tenant;
  if (status.phase === 'deleting' || operation?.kind === 'create') return undefined;
  const since = 'since' in status ? status.since : tenant.createdAt;
  const isRestoring = restore?.operationId === operation?.operationId && restore?.fencedAt !== undefined;
  if (incarnation.state !== 'formed')
    return startingHandover(tenant, incarnation.restore, isRestoring, since);
  if (isRestoring && restore.begunAt === undefined)
    return { ...baseOf(tenant, 'restore', restore.operationId, 'The restore continues.'), ...sealing(since) };
  if (hibernation && hibernation.operationId === operation?.operationId)
    return {
      ...baseOf(
        tenant,
        'hibernate',
        hibernation.operationId,
        'The hibernation continues.',
        hibernation.source,
      ),
      ...sealing(since),
    };
  return recoveryHandover(tenant, since);
}

/** The handover of a tenant whose new cluster has not formed yet. */
function startingHandover(
  tenant: CompletedRecord,
  source: RestoreSource | undefined,
  isRestoring: boolean,
  since: string,
): Handover | undefined {
  const { operation, remediation, incarnation } = tenant;
  const recovering = remediation && baseOf(tenant, 'recover', remediation.operationId, remediation.reason);
  const cause = isRestoring ? 'restore' : operation?.kind === 'wake' ? 'wake' : undefined;
  const owner = cause ? baseOf(tenant, cause, operation!.operationId, `The ${cause} continues.`) : recovering;
  if (source === undefined || owner === undefined) return undefined;
  const old = source.madeOf?.incarnation ?? incarnationOfKey(source.key) ?? incarnation.number;
  return { ...owner, incarnation: old, isIrreversible: true, stage: { name: 'start', since, source } };
}

/** The handover of a recovery that has not replaced the old cluster yet. */
function recoveryHandover(tenant: CompletedRecord, since: string): Handover | undefined {
  const { remediation, incarnation } = tenant;
  const recovery = remediation?.recovery;
  if (remediation === undefined || recovery?.incarnation !== incarnation.number) return undefined;
  const isFencing = Object.values(tenant.members).some(
    ({ state, stopOrderedAt }) => state === 'voting' && stopOrderedAt !== undefined,
  );
  const risks = [
    ...(tenant.spec.recovery === 'approve' ? ['policy'] : []),
    ...(recovery.mustBeApproved ? ['serving'] : []),
    ...(recovery.heldInStorm ? ['storm'] : []),
  ];
  const question = { risks, id: 'q0', text: remediation.reason, isFirst: true };
  return {
    ...baseOf(tenant, 'recover', remediation.operationId, remediation.reason, recovery.source),
    ...(risks.length > 0 && (remediation.approved ? { accepted: { risks } } : { question, wasAsked: true })),
    ...(isFencing ? sealing(since) : { stage: { name: 'prepare', since } }),
  };
}

/** The fields that a handover has in every stage. */
const baseOf = (
  { incarnation }: CompletedRecord,
  cause: Handover['cause'],
  operationId: string,
  reason: string,
  source?: RestoreSource,
) => ({
  ...{ id: operationId, cause, operationId, reason, incarnation: incarnation.number },
  ...(source && { saved: [{ source, from: source.kind }] }),
});

const sealing = (since: string) => ({ isIrreversible: true, stage: { name: 'seal', since } }) as const;
