import pMap from 'p-map';
import { routes } from '../../lambdas/api-client/generated/routes.ts';
import { describeSuccessor, successorOf } from '../../lambdas/for-clients/rules.ts';
import type { TenantDocument } from '../../lambdas/for-clients/types.ts';
import type { Api } from '../deployment/api.ts';
import { CliError, unlessCliError } from '../system/errors.ts';
import type { Step } from './plan.ts';

/**
 * A file that still names a moved tenant would change the stopped one, or create an empty one.
 * @returns warnings for those that it leaves unchanged
 * @throws CliError
 */
export async function checkMoved(
  api: Api,
  steps: readonly Step[],
  tenants: readonly TenantDocument[],
): Promise<string[]> {
  const warnings = await pMap(
    steps,
    async ({ tenantId, action }) => {
      const tenant = tenants.find((each) => each.tenantId === tenantId);
      const movedTo = tenant
        ? successorOf(tenant)
        : await api
            .call(routes.getTenant({ tenantId }))
            .then(successorOf, (error: CliError) => unlessCliError(error) ?? error.movedTo);
      if (movedTo === undefined) return [];
      const text = `"${tenantId}" ${describeSuccessor(movedTo)}. Name that tenant in the file of its deployment instead.`;
      if (action === 'none') return [text];
      const reuse =
        action === 'create' ? ` To reuse the name for an empty tenant: nanny create ${tenantId}` : '';
      throw new CliError(`Nothing was changed. ${text}${reuse}`, { code: 'moved', movedTo });
    },
    { concurrency: 8 },
  );
  return warnings.flat();
}
