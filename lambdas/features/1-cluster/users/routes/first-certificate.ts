// The first certificate that an owner issues for a name creates its etcd user.

import * as z from 'zod';
import { refuseProblems } from '../../../../../contracts/api/requests/issues.ts';
import { permissionProblems } from '../../../../../contracts/api/requests/new-values.ts';
import { isSameValue } from '../../../../../contracts/lib/same-value.ts';
import {
  allKeys,
  meaningOfPermissions,
  passwordHashSchema,
  permissionsSchema,
  permissionsText,
  rootUser,
} from '../../../../../contracts/spec/users.ts';
import type { Context } from '../../../../api-kit/endpoint.ts';
import { recordRequest, requestReconcile } from '../../../../api-kit/operations.ts';
import { ApiError } from '../../../../api-kit/problem.ts';
import { changeTenant, requireTenant } from '../../../../api-kit/tenant-access.ts';
import { activityOf } from '../../../../engine/activity-of.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { withUsers } from '../changes.ts';
import { hasReachedEtcd, isApplied, isForeign, isRemoved, passwordOf, permissionsOf } from '../state.ts';
import { requireApplicable } from './changeable.ts';
import { hasAllKeys, hasNoKeys, howToState, requireDefaultAllowed } from './new-user.ts';
import { inTurn } from './turn.ts';

export const userRequestSchema = z.strictObject({
  createUser: z
    .enum(['first', 'required', 'never'])
    .default('first')
    .describe(
      'With authentication on, `first` creates the etcd user unless it exists or was removed. `required` also refuses the certificate if the user was removed.',
    ),
  permissions: permissionsSchema
    .optional()
    .describe(
      'The permissions of a new user. Without them it gets all keys, or is refused if the tenant restricts any user. An existing user must have exactly these.',
    ),
  passwordHash: passwordHashSchema
    .optional()
    .describe(
      "The user's first password, as a bcrypt hash. If the user has one, this must be the same hash.",
    ),
});

export type UserRequest = z.infer<typeof userRequestSchema> & { readonly user: string };

export const needsNoKeys = ({ permissions }: UserRequest): boolean =>
  permissions !== undefined && hasNoKeys(permissions);

/**
 * The record with the certificate's user, or undefined if nothing has to change. It never changes existing permissions.
 * @throws ApiError if the certificate would not give the access that the request asks for
 */
export function withUserOf(tenant: TenantRecord, request: UserRequest): TenantRecord | undefined {
  const { user, createUser, permissions, passwordHash } = request;
  const { tenantId } = tenant;
  const why = whyUnmanaged(tenant, request);
  if (why !== undefined) {
    const isRefused = needsUser(tenant, request) || (createUser === 'required' && isRemoved(tenant, user));
    if (isRefused) throw new ApiError('conflict', why);
    return undefined;
  }
  const held = permissionsOf(tenant, user);
  if (held === undefined) {
    if (permissions === undefined) requireDefaultAllowed(tenant, user);
    refuseProblems(permissionProblems('permissions', permissions ?? {}));
    const added = withUsers(tenant, {
      [user]: { permissions: permissions ?? allKeys, passwordHash, isOffer: true },
    });
    return requireApplicable(added);
  }
  const set = `nanny user set ${tenantId} ${user}`;
  if (permissions && !isSameValue(meaningOfPermissions(permissions), meaningOfPermissions(held)))
    throw new ApiError(
      'conflict',
      `User "${user}" has other permissions (${permissionsText(held)}). Choose another user, or change this one: ${set}`,
    );
  const password = passwordOf(tenant, user);
  if (passwordHash === undefined || passwordHash === password) return undefined;
  if (password !== undefined)
    throw new ApiError(
      'conflict',
      `User "${user}" has another password. Give that one with --password-file, or replace it: ${set} --password-file <file>`,
    );
  return requireApplicable(withUsers(tenant, { [user]: { passwordHash, isOffer: true } }));
}

/** Whether the stated permissions hold only if the request creates or checks the user. */
function needsUser({ spec }: TenantRecord, { user, permissions }: UserRequest): boolean {
  if (permissions === undefined) return false;
  if (hasAllKeys(permissions)) return user !== rootUser && spec.auth === 'on';
  return user === rootUser || !hasNoKeys(permissions);
}

/** Why this request neither creates nor checks the user. */
function whyUnmanaged(tenant: TenantRecord, request: UserRequest): string | undefined {
  const { tenantId, spec } = tenant;
  const { user, createUser, permissions } = request;
  const advice = howToState(tenant, user, permissions);
  if (user === rootUser) return 'The user root always has all permissions. Choose another user.';
  if (createUser === 'never') return 'Permissions cannot be combined with "createUser": "never".';
  if (isRemoved(tenant, user)) return `User "${user}" was removed. To create it again, ${advice}`;
  if (spec.auth === 'off')
    return `Authentication is off for "${tenantId}", so no client can be restricted. Turn it on: nanny update ${tenantId} --auth on`;
  if (isForeign(tenant, user))
    return `User "${user}" was made in etcd itself, and keeps its own permissions. To take it over, ${advice}`;
  return undefined;
}

/** Runs the work of a request, in its turn if it adds a user. @throws ApiError as `withUserOf`, or `throttled` */
export const inTurnOfUser = <T>(
  context: Context,
  tenant: TenantRecord,
  request: UserRequest,
  work: () => Promise<T>,
): Promise<T> =>
  withUserOf(tenant, request) === undefined ? work() : inTurn(context, tenant.tenantId, work);

/** Adds the user to the spec if need be. @throws ApiError as `withUserOf` */
export async function addUserOf(context: Context, tenantId: string, request: UserRequest): Promise<void> {
  const { deps, caller } = context;
  let wasApplied = true;
  const { tenant, changed } = await changeTenant(deps, tenantId, (newest) => {
    wasApplied = isApplied(newest);
    return withUserOf(newest, request);
  });
  if (!changed) return;
  const text = permissionsText(permissionsOf(tenant, request.user)!);
  await recordRequest(context, tenantId, `User "${request.user}" (${text}) requested by ${caller.arn}`);
  // Otherwise the sweep has been asked already, and continues until etcd has every change.
  if (wasApplied) await requestReconcile(deps, tenant, 'sweep');
}

/** A sweep takes about a second, and the response must be sent within the function's 15 s timeout. */
const polls = 40;
const pollMs = 200;
/** In a burst, waiting would hold an instance of the function for each request, and slow down the others. */
const mostWaiting = 3;

/** Gives a running cluster some seconds to get the user. @throws ApiError as `withUserOf` */
export async function awaitUserOf({ deps }: Context, tenantId: string, request: UserRequest): Promise<void> {
  const { user, createUser } = request;
  if (user === rootUser || createUser === 'never') return;
  const isPending = (tenant: TenantRecord) =>
    activityOf(tenant).isObserved && permissionsOf(tenant, user) && !hasReachedEtcd(tenant, user);
  let tenant = await requireTenant(deps, tenantId);
  if ((tenant.users?.offered?.length ?? 0) > mostWaiting) return;
  for (let poll = 0; poll < polls && isPending(tenant); poll++) {
    await deps.clock.sleep(pollMs);
    tenant = await requireTenant(deps, tenantId);
  }
  // The sweep may have found that root has turned authentication off. A refusal would hide that the user was created.
  if (tenant.spec.auth === 'off' && permissionsOf(tenant, user)) return;
  // The user may have turned out to be somebody else's, and then lacks the requested permissions.
  withUserOf(tenant, request);
}
