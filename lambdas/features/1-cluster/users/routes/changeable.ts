import { problemsOf } from '../../../../../contracts/api/requests/issues.ts';
import { InvalidRequestError } from '../../../../../contracts/lib/errors.ts';
import { userLimits, usersSchema } from '../../../../../contracts/spec/users.ts';
import { ApiError } from '../../../../api-kit/problem.ts';
import { requireAccessChangeable } from '../../../../api-kit/refusals.ts';
import { activityOf } from '../../../../engine/activity-of.ts';
import type { Operation } from '../../../../model/operation.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { maxRequestsBytes, maxWaiting } from '../../../../model/record/users.ts';
import { withWaiting } from '../changes.ts';

/** @param tenant the record with the change @throws ApiError, InvalidRequestError */
export function requireApplicable(tenant: TenantRecord): TenantRecord {
  requireAccessChangeable(tenant);
  if (Object.keys(tenant.users?.passwords ?? {}).length > userLimits.passwords)
    throw new ApiError('conflict', `At most ${userLimits.passwords} users of a tenant can have a password.`);
  if (Buffer.byteLength(JSON.stringify(tenant.users?.requests ?? [])) > maxRequestsBytes)
    throw new ApiError(
      'conflict',
      'Too many changes of users would wait for etcd. Make them in smaller steps, while the tenant runs.',
    );
  const { error } = usersSchema.safeParse(tenant.spec.users);
  if (error === undefined) return tenant;
  const problems = problemsOf(error, 'spec.users');
  throw new InvalidRequestError(`The users of a tenant ${problems[0]!.message}.`, problems);
}

/** The operation of a change stays open until a running cluster has it. Any other cluster gets it before it serves. */
export function withOperationWaiting(
  tenant: TenantRecord,
  { operationId }: Operation,
  now: Date,
): TenantRecord {
  if (!activityOf(tenant).isObserved) return tenant;
  if ((tenant.users?.waiting?.length ?? 0) < maxWaiting) return withWaiting(tenant, operationId, now);
  throw new ApiError(
    'operation-under-way',
    `${maxWaiting} changes of the users of "${tenant.tenantId}" are waiting for etcd. Try again when it has applied them.`,
    { 'retry-after': '2' },
  );
}

export const isWaiting = ({ users }: TenantRecord, { operationId }: Operation): boolean =>
  users?.waiting?.some((each) => each.operationId === operationId) ?? false;
