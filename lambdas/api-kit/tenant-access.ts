import { describeSuccessor } from '../../contracts/api/migration/departure.ts';
import { ConflictError, NotFoundError } from '../../contracts/lib/errors.ts';
import { updateTenant } from '../engine/update-tenant.ts';
import type { ApiCell } from '../model/cell.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import { teamOf } from '../model/team.ts';
import type { ApiDeps } from './deps.ts';
import { nextStepsOf } from './next-steps.ts';
import { ApiError, MovedError } from './problem.ts';
import { type TenantDocument, tenantDocument } from './tenant-document.ts';

export const unknownTenant = (tenantId: string): NotFoundError =>
  new NotFoundError(`There is no tenant "${tenantId}". List the tenants: nanny list`);

export async function requireTenant(deps: Pick<ApiDeps, 'store'>, tenantId: string): Promise<TenantRecord> {
  const tenant = await deps.store.get(tenantId);
  if (tenant !== undefined) return tenant;
  const movedTo = (await deps.store.getTombstone(tenantId))?.movedTo;
  if (movedTo === undefined) throw unknownTenant(tenantId);
  throw new MovedError(
    'not-found',
    `There is no tenant "${tenantId}": it ${describeSuccessor(movedTo)}.`,
    movedTo,
  );
}

export function cellOf(
  deps: Pick<ApiDeps, 'cells'>,
  tenant: Pick<TenantRecord, 'tenantId' | 'cell'>,
): ApiCell {
  const cell = deps.cells.find((candidate) => candidate.id === tenant.cell);
  if (cell === undefined) {
    throw new ApiError(
      'not-available',
      `Tenant "${tenant.tenantId}" belongs to cell ${tenant.cell}, which is not registered. If the cell was removed, deploy it again.`,
    );
  }
  return cell;
}

export async function documentOf(deps: ApiDeps, tenant: TenantRecord): Promise<TenantDocument> {
  const refs = [tenant.operation, tenant.remediation, ...(tenant.deferred ?? [])];
  const operations = await Promise.all(
    refs.map((ref) => ref && deps.store.getOperation(tenant.tenantId, ref.operationId)),
  );
  const [found, now] = [operations.filter((operation) => operation !== undefined), deps.clock.now()];
  const state = tenantDocument(tenant, cellOf(deps, tenant), found, now, deps.versions);
  const document = { ...state, nextSteps: nextStepsOf(state, found, now) };
  const team = teamOf(deps.teams, tenant.tenantId);
  return team ? { ...document, team: { name: team.name, labels: team.labels } } : document;
}

/**
 * Updates the newest record, retrying after each conflict.
 * @param change the next record without its new recordVersion, or undefined when there is nothing to change
 * @returns the record as it is now, and whether this call has changed it
 */
export async function changeTenant(
  deps: Pick<ApiDeps, 'store' | 'clock'>,
  tenantId: string,
  change: (tenant: TenantRecord) => TenantRecord | undefined,
): Promise<{ tenant: TenantRecord; changed: boolean }> {
  const known = await requireTenant(deps, tenantId);
  const { tenant, saved } = await updateTenant(deps, known, change).catch((error: unknown) => {
    if (!(error instanceof ConflictError)) throw error;
    const message = `Too many requests are changing tenant "${tenantId}" at once. Send this one again in a few seconds.`;
    throw new ApiError('throttled', message, { 'retry-after': '2' });
  });
  if (tenant === undefined) throw unknownTenant(tenantId);
  return { tenant, changed: saved };
}
