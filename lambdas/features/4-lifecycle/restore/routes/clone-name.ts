import { requireTenantAuthority } from '../../../../api-kit/authorization.ts';
import type { Context } from '../../../../api-kit/endpoint.ts';
import { checkNewName } from '../../../../api-kit/new-tenant.ts';
import { ApiError } from '../../../../api-kit/problem.ts';
import { teamOf } from '../../../../model/team.ts';

/**
 * Checks that the caller may give a clone this name. IAM has authorized only the source in the path, so the name must not
 * belong to another team.
 * @throws ApiError, InvalidRequestError
 */
export function requireCloneName({ deps, caller }: Context, from: string, into: string): void {
  requireTenantAuthority(caller, into);
  checkNewName(into, 'into');
  const team = teamOf(deps.teams, into);
  if (deps.authority.kind !== 'iam' || team === undefined || team === teamOf(deps.teams, from)) return;
  throw new ApiError(
    'other-team',
    `The name "${into}" belongs to another team than "${from}". Choose another name. Only an administrator can clone into another team, and only from a tenant that exists (POST /v1/moves/${from}/clone).`,
  );
}
