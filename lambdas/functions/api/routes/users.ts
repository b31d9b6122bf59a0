import * as z from 'zod';
import { managedUserSchema } from '../../../../contracts/spec/users.ts';
import { endpoint } from '../../../api-kit/endpoint.ts';
import { newOperation } from '../../../api-kit/operations.ts';
import { plainBody } from '../../../api-kit/plain-body.ts';
import { changeTenant, documentOf, requireTenant } from '../../../api-kit/tenant-access.ts';
import { describeUsersChange } from '../../../features/1-cluster/users/describe.ts';
import {
  requireApplicable,
  withOperationWaiting,
} from '../../../features/1-cluster/users/routes/changeable.ts';
import {
  requestedChangeSchema,
  withRequestedUsers,
} from '../../../features/1-cluster/users/routes/user-changes.ts';
import { passwordOf } from '../../../features/1-cluster/users/state.ts';
import { recordUpdate, requireCurrentRecord } from './access-change.ts';
import { outcomeOf, requirePlanned } from './plan-outcome.ts';
import { changedTenantSchema, type Effect, ifPlanQuery } from './plan-schema.ts';

const path = '/v1/tenants/{tenantId}/users';

const usersBodySchema = z.strictObject({
  users: z
    .record(managedUserSchema, requestedChangeSchema.nullable())
    .refine((users) => Object.keys(users).length > 0, 'must name at least one user'),
});

export const changeUsers = endpoint({
  method: 'patch',
  path,
  operationId: 'changeUsers',
  schemaNames: { request: 'UsersRequest' },
  access: { role: 'owner', scope: 'tenant' },
  summary: 'Add, change or remove individual etcd users',
  description:
    'Each named user gets exactly the prefixes that are sent, unless it has `keep` or only a `passwordHash`. Null removes ' +
    'it. Other users and omitted passwords stay. If the cluster is running, the operation succeeds when etcd has the change.',
  query: ifPlanQuery,
  body: plainBody(usersBodySchema),
  answers: { 202: { description: 'Accepted', schema: changedTenantSchema } },
  refusals: [404, 409, 413, 415, 422],
  async handle({ params: { tenantId }, query, body: { users } }, context) {
    const { deps } = context;
    await requireCurrentRecord(deps, await requireTenant(deps, tenantId));
    const draft = newOperation(context, tenantId, 'update', '');
    let text = '';
    let effects: readonly Effect[] = [];
    const { tenant } = await changeTenant(deps, tenantId, (newest) => {
      const next = requireApplicable(withRequestedUsers(newest, users));
      const outcome = outcomeOf(newest, next, [], deps.clock.now());
      requirePlanned(tenantId, outcome, query.ifPlan);
      effects = outcome.effects;
      const passwords = Object.keys(users).filter(
        (name) => passwordOf(next, name) !== passwordOf(newest, name),
      );
      text = describeUsersChange(newest.spec.users, next.spec.users, passwords);
      return withOperationWaiting(next, draft, deps.clock.now());
    });
    const operation = await recordUpdate(context, tenant, draft, text);
    return { status: 202, body: { tenant: await documentOf(deps, tenant), operation, effects } };
  },
});
