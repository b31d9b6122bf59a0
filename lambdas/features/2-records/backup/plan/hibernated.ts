// Plans the checks of a hibernated tenant, which has no members, and whose data exists only in one snapshot.
//
// A daily listing of the bucket shows that the snapshot is there. A *drill*, a test restore by a worker task, runs only on
// request and shows that it can be restored. Both results are kept in the condition `BackupProven`.

import { plural } from '../../../../../contracts/api/amounts.ts';
import { dayMs } from '../../../../../contracts/lib/time-units.ts';
import { detailsOf, hasActivity } from '../../../../engine/activity-of.ts';
import { waitLong } from '../../../../engine/decide.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, type Step, step } from '../../../../engine/step.ts';
import type { BackupStep } from '../../../../engine/step-sets.ts';
import type { TenantMetrics } from '../../../../model/metric.ts';
import {
  type Condition,
  type ConditionState,
  isFalse,
  isTrue,
  isUnknown,
} from '../../../../model/record/condition.ts';
import type { RestoreSource } from '../../../../model/record/restore-source.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { backupOperationOf, deferredOf } from '../../../1-cluster/operations/deferred.ts';
import { followWork, type WorkFailure } from '../../../1-cluster/worker/plan.ts';
import { usableZones } from '../../../1-cluster/zones/open-zones.ts';
import { endDrill, isDrillWanted } from './drill.ts';

/** The snapshot of a hibernated tenant. Undefined while an operation, such as a wake, is in progress. */
export const restingSnapshotOf = (tenant: TenantRecord): RestoreSource | undefined =>
  tenant.operation === undefined ? detailsOf(tenant, 'hibernated')?.source : undefined;

const verificationOf = ({ status }: TenantRecord): Condition | undefined =>
  status.conditions.find(({ type }) => type === 'BackupProven');

/** Since when the snapshot of a hibernated tenant is known to be missing or unusable. */
export function snapshotFailingSince(tenant: TenantRecord): string | undefined {
  const condition = verificationOf(tenant);
  return hasActivity(tenant, 'hibernated') && condition?.status === 'False' ? condition.since : undefined;
}

/** A hibernated tenant publishes no metric while its snapshot is intact, because each metric costs money. */
export function metricsOfFailingSnapshot(tenant: TenantRecord, now: Date): TenantMetrics | undefined {
  const since = snapshotFailingSince(tenant);
  if (since === undefined) return undefined;
  return { BackupUnprovenSeconds: Math.max(1, Math.round((now.getTime() - Date.parse(since)) / 1_000)) };
}

/** The time since the snapshot was last listed, or else since the hibernation. */
function msSinceListing(tenant: TenantRecord, now: Date): number {
  const times = [detailsOf(tenant, 'hibernated')?.since, tenant.backups?.listedAt];
  return now.getTime() - Math.max(...times.map((at) => (at === undefined ? 0 : Date.parse(at))));
}

/** While the last listing has failed, it is repeated this often, so that the alarm ends soon after a repair. */
const relistMs = 10 * 60_000;

/** A listing is due daily, and before a requested drill starts its worker. */
export function isListingDue(tenant: TenantRecord, now: Date): boolean {
  if (isDrillWanted(tenant)) return tenant.work === undefined;
  const condition = verificationOf(tenant);
  const isMissing = condition?.reason === 'SnapshotMissing';
  return condition === undefined || msSinceListing(tenant, now) >= (isMissing ? relistMs : dayMs);
}

/** Whether the backup function has work for a hibernated tenant. */
export const isSnapshotCheckDue = (tenant: TenantRecord, now: Date): boolean =>
  restingSnapshotOf(tenant) !== undefined &&
  (isListingDue(tenant, now) || (tenant.work ?? backupOperationOf(tenant)) !== undefined);

export function planHibernated(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  zones: readonly string[],
): Decision<BackupStep> {
  const source = restingSnapshotOf(tenant)!;
  if (backupOperationOf(tenant)?.kind === 'backup') {
    const message = 'The tenant was hibernated first. Its hibernation snapshot holds all of its data.';
    return step({ kind: 'close-operation', failed: true, message });
  }
  const { work } = tenant;
  if (work !== undefined) {
    const isOfRequestedDrill =
      isDrillWanted(tenant) && work.operationId === deferredOf(tenant, 'drill')?.operationId;
    return isOfRequestedDrill
      ? followDrill(tenant, observation, now, source)
      : step({ kind: 'end-work', name: work.name, reason: 'the drill is over' });
  }
  const ended = endDrill(tenant);
  if (ended !== undefined) return ended;
  if (!isListingDue(tenant, now)) return { kind: 'done' };

  const { catalogue } = observation;
  if (catalogue === undefined) return withoutListing(tenant, observation.unread?.catalogue, now);
  const { key, sha256, bytes, revision } = source;
  if (!catalogue.objects.some((object) => object.key === key)) {
    const message = `The hibernation snapshot ${key} is no longer in the bucket. Recover it now: the bucket keeps deleted objects for only 7 days.`;
    return note(isFalse('SnapshotMissing', message), { isListed: true });
  }
  if (!isDrillWanted(tenant)) return note(afterListing(tenant, now), { isListed: true });
  return step({
    kind: 'order-work',
    purpose: 'drill',
    operationId: deferredOf(tenant, 'drill')!.operationId,
    zone: usableZones(tenant, zones, now)[0] ?? zones[0]!,
    order: { etcdVersion: tenant.spec.version, source: { kind: 'full', key, sha256, bytes, revision } },
  });
}

type Note = Extract<Step, { kind: 'note-snapshot' }>;

const note = (result: ConditionState, more: Omit<Note, 'kind' | 'result'> = {}): Decision<BackupStep> =>
  step({ kind: 'note-snapshot', result, ...more });

/** A listing says nothing about the contents, so the result of a drill stays. */
function afterListing(tenant: TenantRecord, now: Date): ConditionState {
  const before = verificationOf(tenant);
  if (before?.reason === 'Proven' || before?.reason === 'ProofFailed') {
    const { status, reason, message } = before;
    return { status, reason, message };
  }
  return isUnknown(
    'SnapshotListed',
    `The hibernation snapshot was in the bucket at ${now.toISOString()}. To test a restore: nanny backup verify ${tenant.tenantId}`,
  );
}

/**
 * If the bucket cannot be listed, the next sweep tries again. The check fails two days after the last listing: the next
 * one was due after one day, and has then been failing for another.
 */
function withoutListing(tenant: TenantRecord, problem = 'no answer', now: Date): Decision<BackupStep> {
  const isOverdue = msSinceListing(tenant, now) > 2 * dayMs && snapshotFailingSince(tenant) === undefined;
  if (isOverdue) return note(isFalse('NotListed', `The bucket cannot be listed: ${problem}`));
  return isDrillWanted(tenant) ? waitLong('wait-for-listing', problem, 30) : { kind: 'done' };
}

function followDrill(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  source: RestoreSource,
): Decision<BackupStep> {
  const seen = followWork(tenant, observation, now);
  if (seen.kind === 'decision') {
    const { decision } = seen;
    // The worker triggers the backup function when it reports.
    return decision.kind === 'wait' ? waitLong(decision.name, decision.reason, 30) : decision;
  }
  if (seen.kind === 'failed') return noteFailedDrill(seen.failure);
  const { revision, keys, hash, seconds } = seen.result;
  if (revision !== source.revision) {
    const problem = `the restored data ends at revision ${revision} instead of ${source.revision}`;
    return noteFailedDrill({ code: 'unusable', problem });
  }
  const at = now.toISOString();
  const message = `The hibernation snapshot was restored at ${at} in ${seconds.toFixed(1)} s: ${plural(keys, 'key')} at revision ${revision}. No member runs to compare it with.`;
  return note(isTrue('Proven', message), { isListed: true, proof: { at, revision, keys, hash, seconds } });
}

function noteFailedDrill({ code, problem }: Pick<WorkFailure, 'code' | 'problem'>): Decision<BackupStep> {
  const isTransient = code === 'passing';
  if (isTransient)
    return note(isUnknown('Inconclusive', `The drill was inconclusive: ${problem}`), {
      isInconclusive: true,
    });
  const result = isFalse('ProofFailed', `The hibernation snapshot cannot be restored: ${problem}`);
  return note(result, code === 'damaged' ? { damage: problem } : {});
}
