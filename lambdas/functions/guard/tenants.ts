import { withDocsCommand } from '../../../contracts/api/docs.ts';
import type { TenantStore } from '../../engine/ports/tenant-store.ts';
import { type CellRegistry, isOpen } from '../../model/cell-registration.ts';
import type { CustomResourceAnswer, CustomResourceEvent } from '../../model/custom-resource.ts';
import { maxTenantsShown, tenantsExist } from '../shared/name-list.ts';

export const tenantGuardType = 'Custom::TenantGuard';
export const physicalId = 'tenant-guard';

interface GuardDeps {
  readonly store: Pick<TenantStore, 'count' | 'list' | 'idsInCell'>;
  readonly registry: Pick<CellRegistry, 'list'>;
}

/**
 * Refuses the deletion of the control plane while it has tenants, and an update that would remove the join routes of a
 * cell that is in use.
 */
export async function guardTenants(
  event: CustomResourceEvent,
  deps: GuardDeps,
): Promise<CustomResourceAnswer> {
  const done = { status: 'SUCCESS', physicalId } as const;
  if (event.RequestType === 'Update') {
    const absent = String(event.ResourceProperties.CellsWithoutRoutes ?? '').split(',');
    const reason = await cellInUse(absent.filter(Boolean), deps);
    return reason === undefined ? done : { status: 'FAILED', physicalId, reason };
  }
  if (event.RequestType !== 'Delete' || event.ResourceProperties.DestroyWithTenants === 'true') return done;
  const [count, { items }] = await Promise.all([
    deps.store.count(),
    deps.store.list({ limit: maxTenantsShown }),
  ]);
  if (count === 0 && items.length === 0) return done;
  return { status: 'FAILED', physicalId, reason: refusal(Math.max(count, items.length), items) };
}

async function cellInUse(cellIds: readonly string[], { store, registry }: GuardDeps) {
  if (cellIds.length === 0) return undefined;
  const open = (await registry.list()).filter(isOpen).map(({ cell }) => cell.id);
  for (const id of cellIds) {
    const [tenant] = await store.idsInCell(id);
    if (tenant === undefined && !open.includes(id)) continue;
    const why = tenant === undefined ? 'still takes new tenants' : `still has tenants, such as ${tenant}`;
    return withDocsCommand(
      `The setting cells no longer includes ${id}, but that cell ${why}. Raise cells again, add ${id} to closedCells, deploy, and delete its tenants first. See docs/guides/cells.md.`,
    );
  }
  return undefined;
}

function refusal(count: number, names: readonly string[]): string {
  return (
    `${tenantsExist(names, count)} in this deployment, so it is not deleted. Delete each one first (nanny delete ${names[0]} --yes; a final backup ` +
    'is taken), then destroy again. To leave them behind without a control plane: cdk deploy with ' +
    '-c destroyWithTenants=true, then destroy.'
  );
}
