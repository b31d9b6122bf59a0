import type { Catalogue } from '../../../contracts/api/backups/catalogue.ts';
import type { Observation } from '../../engine/observe/observation.ts';
import { withListings } from '../../engine/observe/sources.ts';
import type { BackupObjects } from '../../engine/ports/buckets.ts';
import type { NannyClient } from '../../engine/ports/nanny.ts';
import type { TaskRuntime } from '../../engine/ports/tasks.ts';
import type { BackupStep } from '../../engine/step-sets.ts';
import { compareHandlers } from '../../features/1-cluster/consistency/steps.ts';
import { backupOperationOf } from '../../features/1-cluster/operations/deferred.ts';
import { spansToRetain } from '../../features/2-records/backup/catalogue/pruning.ts';
import { hasOlderUsers } from '../../features/2-records/backup/descriptor.ts';
import { spansFor } from '../../features/2-records/backup/plan/choose.ts';
import { needsCatalogue } from '../../features/2-records/backup/plan/due.ts';
import {
  isListingDue,
  planHibernated,
  restingSnapshotOf,
} from '../../features/2-records/backup/plan/hibernated.ts';
import { ofTenant } from '../../features/2-records/backup/plan/of-tenant.ts';
import { planBackup } from '../../features/2-records/backup/plan/plan.ts';
import { mayBackUp, withTrouble } from '../../features/2-records/backup/plan/turn.ts';
import { type BackupDeps, backupHandlers } from '../../features/2-records/backup/steps/backup.ts';
import { readCatalogue } from '../../features/2-records/backup/steps/catalogue.ts';
import { type DrillDeps, drillHandlers } from '../../features/2-records/backup/steps/drill.ts';
import { hibernatedHandlers } from '../../features/2-records/backup/steps/hibernated.ts';
import { clearTombstone, type TombstoneDeps } from '../../features/4-lifecycle/deletion/steps/tombstone.ts';
import { type DescriptorDeps, syncDescriptor } from '../../features/4-lifecycle/rebuild/steps/descriptor.ts';
import { type OriginDeps, watchOrigin } from '../../features/4-lifecycle/rebuild/steps/origin.ts';
import { zonesOf } from '../../model/cell.ts';
import type { TenantRecord } from '../../model/record/tenant.ts';
import { concurrentAccess } from '../../reconciler/concurrent-access.ts';
import type { Controller, ControllerFor, ReconcileDeps } from '../../reconciler/controller.ts';
import { createObserver } from '../../reconciler/observe.ts';
import { reconcile } from '../../reconciler/reconcile.ts';

export type BackupWorkDeps = ReconcileDeps &
  BackupDeps &
  DrillDeps & {
    readonly runtime: TaskRuntime;
    readonly nannies: NannyClient;
    readonly objects: BackupObjects;
  };

const youngMs = 20_000;

/**
 * The controller of the backup function. It takes no lease, so a repair never waits for a backup of an unresponsive member,
 * and backups continue during a pause. It uses conditional writes and the fencing token of the current lease. Two backup
 * reconciles can therefore run at once, so their steps must be idempotent and must never change the membership.
 */
export function backupController(deps: BackupWorkDeps): ControllerFor<BackupStep> {
  const { cell, clock, runtime, nannies } = deps;
  const plan: typeof planBackup = (tenant, observation, now) =>
    restingSnapshotOf(tenant)
      ? planHibernated(tenant, observation, now, zonesOf(cell))
      : planBackup(tenant, observation, now);
  return {
    name: 'backup',
    plan,
    access: concurrentAccess({
      mayWork: (tenant) => mayBackUp(tenant) || restingSnapshotOf(tenant) !== undefined,
      operationOf: backupOperationOf,
      withFailure: withTrouble,
      failureOf: (tenant) => tenant.backups?.trouble,
    }),
    // A small backup finishes within seconds, while the reconcile polls. Later reconciles follow a large one.
    awakeMs: 3_000,
    pollMs: 500,
    repeatSeconds: ({ backups }, now) =>
      now.getTime() - Date.parse(backups?.running?.startedAt ?? now.toISOString()) < youngMs ? 1 : 8,
    observer: () => {
      const members = createObserver({ cell, clock, runtime, nannies }, { askNannies: () => true });
      const readOwn = async (tenant: TenantRecord): Promise<Catalogue> => {
        const hashing = tenant.backups?.hashing;
        const catalogue = await readCatalogue(deps, cell.id, tenant.tenantId, (all) => [
          ...spansToRetain(all),
          ...spansFor({ kind: 'newest' }, ofTenant(all, tenant)),
          ...(hashing ? spansFor({ kind: 'revision', revision: hashing.revision }, all) : []),
        ]);
        return ofTenant(catalogue, tenant);
      };
      // Steps that need no listing go first, so that a slow bucket does not hold up backups.
      const isWanted = (tenant: TenantRecord, seen: Observation, now: Date): boolean =>
        restingSnapshotOf(tenant)
          ? isListingDue(tenant, now)
          : needsCatalogue(tenant, now) && planBackup(tenant, seen, now).kind !== 'step';
      const observe = withListings(clock, members.observe, (tenant, seen) =>
        isWanted(tenant, seen, clock.now()) ? { catalogue: () => readOwn(tenant) } : undefined,
      );
      return { ...members, observe };
    },
    handlers: {
      ...backupHandlers(deps),
      ...drillHandlers(deps),
      ...compareHandlers(deps),
      ...hibernatedHandlers(deps),
    },
  };
}

/**
 * Reconciles a tenant's backups and its descriptor. Also removes the expired backups of a deleted tenant with this
 * name, whether or not the name has been reused.
 */
export async function reconcileBackups(
  deps: ReconcileDeps & TombstoneDeps & DescriptorDeps & OriginDeps,
  controller: Controller,
  tenantId: string,
  deadline: Date,
): Promise<string> {
  // A failover takes the users from the descriptor, so their change must not wait for the snapshot that it triggers.
  const onObserved = async (tenant: TenantRecord) => {
    if (hasOlderUsers(tenant)) await syncDescriptor(deps, tenantId);
  };
  const seen = await reconcile(deps, { ...controller, onObserved }, tenantId, deadline);
  await syncDescriptor(deps, tenantId);
  await watchOrigin(deps, tenantId);
  const cleared = await clearTombstone(deps, tenantId);
  return cleared === 'no-grave' || cleared === 'not-due' ? seen : cleared;
}
