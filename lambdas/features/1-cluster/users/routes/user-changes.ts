// What a request for individual users means for the newest record.

import * as z from 'zod';
import { refuseProblems } from '../../../../../contracts/api/requests/issues.ts';
import { permissionProblems } from '../../../../../contracts/api/requests/new-values.ts';
import { allKeys, passwordHashSchema, permissionsSchema } from '../../../../../contracts/spec/users.ts';
import { ApiError } from '../../../../api-kit/problem.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { type UserChange, withUsers } from '../changes.ts';
import { isForeign, isRemoved, permissionsOf } from '../state.ts';
import { requireDefaultAllowed } from './new-user.ts';

export const permissionsChangeSchema = permissionsSchema.extend({
  keep: z
    .literal(true)
    .optional()
    .describe(
      'The user keeps its permissions, and gains `read` and `write`. Without those, a new user gets all keys, or is refused if the tenant restricts any user.',
    ),
});

export const requestedChangeSchema = permissionsChangeSchema.extend({
  passwordHash: passwordHashSchema
    .optional()
    .describe('A new password, as a bcrypt hash. Without `read` and `write`, it changes no permission.'),
});

type Requested = z.infer<typeof requestedChangeSchema>;

/** @throws ApiError, InvalidRequestError */
export function withRequestedUsers(
  tenant: TenantRecord,
  users: Readonly<Record<string, Requested | null>>,
): TenantRecord {
  const entries = Object.entries(users);
  refuseProblems(
    entries.flatMap(([name, change]) =>
      permissionProblems(`users.${name}`, change ?? {}, permissionsOf(tenant, name)),
    ),
  );
  const defaulted = entries.flatMap(([name, change]) =>
    change && statesNone(change) && !exists(tenant, name) ? name : [],
  );
  for (const name of defaulted) requireDefaultAllowed(tenant, name);
  const changes = entries.map(([name, change]) => [
    name,
    change === null ? removalOf(tenant, name) : changeOf(tenant, name, change),
  ]);
  return withUsers(tenant, Object.fromEntries(changes));
}

const exists = (tenant: TenantRecord, name: string): boolean =>
  permissionsOf(tenant, name) !== undefined || isForeign(tenant, name);

const statesNone = ({ keep, passwordHash, read, write }: Requested): boolean =>
  (read ?? write) === undefined && (keep ?? passwordHash) !== undefined;

function removalOf(tenant: TenantRecord, name: string): null {
  if (exists(tenant, name) || isRemoved(tenant, name)) return null;
  const { tenantId } = tenant;
  throw new ApiError(
    'not-found',
    `"${tenantId}" has no user "${name}". List the users: nanny user list ${tenantId}`,
  );
}

function changeOf(tenant: TenantRecord, name: string, requested: Requested): UserChange {
  const { keep, passwordHash, ...stated } = requested;
  if (statesNone(requested))
    return exists(tenant, name) ? { passwordHash } : { permissions: allKeys, passwordHash, isOffer: true };
  const [read, write] = [[...new Set(stated.read)], [...new Set(stated.write)]];
  const permissions = { ...(write.length > 0 && { write }), ...(read.length > 0 && { read }) };
  return keep ? { adds: permissions, passwordHash } : { permissions, passwordHash };
}
