import { hasActivity } from '../../../../engine/activity-of.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { decideComparison } from '../../../1-cluster/consistency/plan/compare.ts';
import { quorumView } from '../../../1-cluster/quorum/quorum-view.ts';
import { isDrillDue } from './drill.ts';
import { decideFull } from './full.ts';
import { nextPruneAt, slotAfter } from './schedule.ts';
import { decideStream } from './stream.ts';
import { brokenStream } from './stream-progress.ts';
import { mayBackUp, runningOf } from './turn.ts';
import { hasUnsavedUsers, observedUsers } from './users.ts';

/**
 * Whether the backup function has work now. The sweep, the periodic health check, decides this from its own observation.
 */
export function wantsBackupPass(tenant: TenantRecord, observation: Observation, now: Date): boolean {
  if (!mayBackUp(tenant)) return false;
  if (tenant.work?.purpose === 'drill' || isDrillDue(tenant, now) || isPruneDue(tenant, now)) return true;
  // Even if the snapshot has to wait: the backup function then runs again at the right moment.
  if (brokenStream(tenant, observation) !== undefined) return true;
  if (hasUnsavedUsers(tenant, observedUsers(tenant, observation))) return true;
  const view = quorumView(tenant, observation, now);
  const decisions = [
    decideFull(tenant, observation, now, view),
    decideStream(tenant, observation, now, view),
    decideComparison(tenant, observation, now, view),
  ];
  return decisions.some((decision) => decision?.kind === 'step');
}

/** When the backup function will have something to do by its schedule, in milliseconds since 1970. */
export function nextBackupAt(tenant: TenantRecord, now: Date): number {
  if (!mayBackUp(tenant)) return Number.POSITIVE_INFINITY;
  // The backup function follows a running snapshot by itself. The sweep only has to resume that work after a crash.
  if (runningOf(tenant) !== undefined) return now.getTime() + 60_000;
  return slotAfter(tenant, now).getTime();
}

export const isPruneDue = (tenant: TenantRecord, now: Date): boolean =>
  !hasActivity(tenant, 'deleting') && tenant.backups?.last !== undefined && nextPruneAt(tenant) <= now;

/** Whether the catalogue has to be read. The bucket is listed only if deletion of old backups or a drill is due. */
export const needsCatalogue = (tenant: TenantRecord, now: Date): boolean =>
  isPruneDue(tenant, now) || isDrillDue(tenant, now);
