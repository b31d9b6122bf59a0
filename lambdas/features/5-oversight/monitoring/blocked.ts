// Decides when a tenant's repair or operation counts as blocked. A reason from here raises the alarm `blocked`, which
// all tenants of a cell share.

import type { OperationKind } from '../../../../contracts/api/operation-kinds.ts';
import { isAnswered, type Observation } from '../../../engine/observe/observation.ts';
import type { Decision } from '../../../engine/step.ts';
import { handoverOf } from '../../../model/record/handover.ts';
import { dangerOf } from '../../../model/record/migration.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { waitsForApproval } from '../../4-lifecycle/handover/approval.ts';
import { hasSplitBrain } from './metrics.ts';

/**
 * The tenant's owner is waiting for these operations, so their retries count as blocked even while the cluster serves.
 */
const urgent: readonly (OperationKind | undefined)[] = ['restore', 'hibernate', 'delete'];

/** Such a tenant's own alarm pages, so the cell's `blocked` would be a second page for one incident. */
const pagesItself = (tenant: TenantRecord): boolean =>
  tenant.health?.outage !== undefined || hasSplitBrain(tenant);

/** Why the work on a tenant cannot continue now. The alarm `blocked` pages if that lasts for three minutes. */
export function whyBlocked(
  tenant: TenantRecord,
  observation: Observation,
  decision: Decision,
): string | undefined {
  if (pagesItself(tenant)) return undefined;
  if (decision.kind === 'blocked') return decision.reason;
  if (waitsForApproval(tenant)) return `an approval is needed: nanny approve ${tenant.tenantId}`;
  // The error of a source, such as ECS or Cloud Map, that could not be read.
  const [readError] = Object.values(observation.unread ?? {});
  // A change of a DNS record that has failed and is being tried again.
  const retried = Object.values(tenant.dns?.changes ?? {}).find(
    ({ operation, failure }) => operation && failure,
  );
  if (readError === undefined && retried !== undefined) return `Cloud Map: ${retried.failure}`;
  if (readError !== undefined || !urgent.includes(tenant.operation?.kind)) return readError;
  // For an urgent operation, any failed attempt counts: of a step, of a source of the data, of the last backup or of a
  // worker.
  const { schedule, backups, work, operation } = tenant;
  return (
    schedule.backoff?.reason ??
    handoverOf(tenant)?.setAside?.at(-1)?.problem ??
    (operation?.kind === 'hibernate' ? backups?.trouble?.reason : undefined) ??
    (work?.purpose === 'restore' && work.attempt > 1 ? `${work.attempt - 1} workers have failed` : undefined)
  );
}

/**
 * A member that the control plane cannot reach counts as lost only when ECS or another member confirms that. This says
 * why no confirmation will come: ECS cannot be read, or no member answers and a pause keeps a repair from beginning.
 */
export function whyUnconfirmed(tenant: TenantRecord, observation: Observation): string | undefined {
  if (pagesItself(tenant)) return undefined;
  if (Object.values(observation.nannies).every(({ reachable }) => reachable)) return undefined;
  const isWithoutWitness = tenant.paused !== undefined && !isAnswered(observation);
  return (
    observation.unread?.tasks ??
    (isWithoutWitness ? 'no member answers, and the tenant is paused' : undefined)
  );
}

/** Why a migration has become unsafe after its cutover. That pages, because only the user can stop the source cluster. */
export function whyMigrationPages(tenant: TenantRecord, now: Date): string | undefined {
  const danger = dangerOf(tenant, now);
  return danger && `${danger}. Stop the source, and run: nanny migrate finish ${tenant.tenantId}`;
}
