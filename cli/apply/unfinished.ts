import pMap from 'p-map';
import type { Operation, TenantDocument } from '../../client/api/documents.ts';
import type { Api } from '../deployment/api.ts';
import { CliError } from '../system/errors.ts';
import { declaredIn, type Step } from './dry-run.ts';

/**
 * The operations that an earlier `apply` has started for tenants whose spec already matches the file, and that have not
 * succeeded. The API names them in its answer to a repeated declaration.
 */
export async function unfinishedOperations(
  api: Api,
  steps: readonly Step[],
  tenants: readonly TenantDocument[],
): Promise<Operation[]> {
  const matching = new Map(
    steps.filter(({ action }) => action === 'none').map(({ tenantId, entry }) => [tenantId, entry]),
  );
  const busy = tenants.filter(
    ({ tenantId, operation, phase }) =>
      matching.has(tenantId) &&
      (phase === 'failed' || (operation !== null && phase !== 'deleting' && phase !== 'moved')),
  );
  const operations = await pMap(
    busy,
    (tenant) => {
      const { tenantId, id } = tenant;
      const body = { spec: declaredIn(matching.get(tenantId)!, tenant) };
      return api.call('putTenant', { tenantId, query: { ifId: id, ifPlan: 'none' }, body }).then(
        ({ operation }) => (operation.state === 'succeeded' ? [] : [operation]),
        (error: unknown) => {
          // A viewer or an operator may apply a file that matches, but may not declare a tenant.
          if (error instanceof CliError && ['forbidden', 'not-allowed'].includes(error.code)) return [];
          throw error;
        },
      );
    },
    { concurrency: 8 },
  );
  return operations.flat();
}
