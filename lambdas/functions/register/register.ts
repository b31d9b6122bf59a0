import { withDocsCommand } from '../../../contracts/api/docs.ts';
import { messageOf } from '../../../contracts/lib/errors.ts';
import type { TenantStore } from '../../engine/ports/tenant-store.ts';
import type { ApiCell } from '../../model/cell.ts';
import type { CellRegistry } from '../../model/cell-registration.ts';
import type { CustomResourceAnswer, CustomResourceEvent } from '../../model/custom-resource.ts';
import { tenantsExist } from '../shared/name-list.ts';

/** The last resource of a cell's functions stack. While it exists, the API knows the cell. */
export const registrationType = 'Custom::CellRegistration';
/** The last resource of a cell's last stack. While it exists, the cell takes new tenants. */
export const admissionType = 'Custom::CellAdmission';

/** CloudFormation deletes a resource whose creation has failed. That deletion must not be refused. */
const neverCreated = 'never-created';

export interface RegisterDeps {
  readonly cell: ApiCell;
  readonly registry: CellRegistry;
  readonly store: Pick<TenantStore, 'idsInCell'>;
}

/** Keeps the cell's registration in step with its stacks, and refuses to delete them while the cell has tenants. */
export async function register(
  event: CustomResourceEvent,
  deps: RegisterDeps,
): Promise<CustomResourceAnswer> {
  const isCreate = event.RequestType === 'Create';
  const physicalId = isCreate ? deps.cell.id : event.PhysicalResourceId;
  try {
    const reason = event.RequestType === 'Delete' ? await remove(event, deps) : await add(event, deps);
    return reason ? { status: 'FAILED', physicalId, reason } : { status: 'SUCCESS', physicalId };
  } catch (error) {
    const reason = `The registration of cell ${deps.cell.id} cannot be changed: ${messageOf(error)}`;
    return { status: 'FAILED', physicalId: isCreate ? neverCreated : physicalId, reason };
  }
}

async function add(event: CustomResourceEvent, { cell, registry }: RegisterDeps): Promise<undefined> {
  if (event.ResourceType === admissionType) await registry.put(cell, 'complete');
  else if (event.RequestType === 'Update') await registry.put(cell);
  else await registry.put(cell, 'incomplete');
}

/** @returns why the deletion is refused */
async function remove(
  event: CustomResourceEvent & { readonly RequestType: 'Delete' },
  { cell, registry, store }: RegisterDeps,
): Promise<string | undefined> {
  if (event.PhysicalResourceId === neverCreated) return undefined;
  // The index of tenants is eventually consistent. A tenant that is placed during the first deletion is found by the
  // second, which protects the functions.
  const tenants =
    event.ResourceProperties.DestroyWithTenants === 'true' ? [] : await store.idsInCell(cell.id);
  if (tenants.length > 0) return refusal(cell.id, tenants.toSorted());
  await registry.put(cell, event.ResourceType === admissionType ? 'incomplete' : 'removed');
  return undefined;
}

function refusal(cellId: string, tenants: readonly string[]): string {
  return withDocsCommand(
    `${tenantsExist(tenants)} in cell ${cellId}, so the cell is not deleted. Delete each one first (nanny delete ${tenants[0]} --yes; a ` +
      'final backup is taken), then destroy again. See docs/guides/cells.md.',
  );
}
