// What a new user gets if its request states no permissions.

import { listed } from '../../../../../contracts/api/amounts.ts';
import { formats } from '../../../../../contracts/api/connection/formats.ts';
import { meaningOfPermissions, type Permissions, type Users } from '../../../../../contracts/spec/users.ts';
import { ApiError } from '../../../../api-kit/problem.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { isRemoved } from '../state.ts';

const namesShown = 10;

export const hasAllKeys = ({ write = [] }: Permissions): boolean => write.includes('');

export const hasNoKeys = (permissions: Permissions): boolean =>
  Object.values(meaningOfPermissions(permissions)).flat().length === 0;

/** Prometheus gets no keys without anybody asking for that, so its user says nothing about the tenant's other clients. */
export const restrictsAny = (users: Users): boolean =>
  Object.entries(users).some(
    ([name, own]) => !hasAllKeys(own) && !(name === formats.prometheus.user && hasNoKeys(own)),
  );

/** Advice never leads to all keys by default. @param wanted the permissions of the refused request */
export const howToState = ({ tenantId }: TenantRecord, user: string, wanted?: Permissions): string =>
  wanted && hasNoKeys(wanted)
    ? `list it in the spec's "users", or run: nanny user set ${tenantId} ${user} --no-keys`
    : `list it in the spec's "users", or run: nanny user set ${tenantId} ${user} --prefix <prefix> (or --read-only, --no-keys or --all-keys)`;

/** Call it for a request that creates a user and states no permissions. @throws ApiError if it has to state them */
export function requireDefaultAllowed(tenant: TenantRecord, user: string): void {
  const { tenantId, spec } = tenant;
  const advice = howToState(tenant, user);
  if (isRemoved(tenant, user))
    throw new ApiError('conflict', `User "${user}" was removed. To create it again, ${advice}`);
  if (!restrictsAny(spec.users)) return;
  throw new ApiError(
    'conflict',
    `"${tenantId}" has no user "${user}". Its users are ${listed(Object.keys(spec.users).sort(), namesShown)}. ` +
      `The tenant restricts users, so a new one needs stated permissions. To create it, ${advice}`,
  );
}
