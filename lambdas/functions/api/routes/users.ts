import * as z from 'zod';
import { refuseProblems } from '../../../../contracts/api/requests/issues.ts';
import { permissionProblems } from '../../../../contracts/api/requests/new-values.ts';
import {
  managedUserSchema,
  meaningOfUsers,
  passwordHashSchema,
  permissionsSchema,
} from '../../../../contracts/spec/users.ts';
import { endpoint } from '../../../api-kit/endpoint.ts';
import { newOperation } from '../../../api-kit/operations.ts';
import { plainBody } from '../../../api-kit/plain-body.ts';
import { ApiError } from '../../../api-kit/problem.ts';
import { changeTenant, documentOf, requireTenant } from '../../../api-kit/tenant-access.ts';
import { withUsers } from '../../../features/1-cluster/users/changes.ts';
import { describeUsersChange } from '../../../features/1-cluster/users/describe.ts';
import {
  requireApplicable,
  withOperationWaiting,
} from '../../../features/1-cluster/users/routes/changeable.ts';
import {
  hasReachedEtcd,
  isApplied,
  isRemoved,
  passwordOf,
  permissionsOf,
} from '../../../features/1-cluster/users/state.ts';
import { recordUpdate, requireCurrentRecord } from './access-change.ts';
import { outcomeOf, requirePlanned } from './plan-outcome.ts';
import { changedTenantSchema, type Effect, ifPlanQuery } from './plan-schema.ts';

const path = '/v1/tenants/{tenantId}/users';

/** The version, the cost and the salt of a bcrypt hash. */
const saltLength = 29;

const usersListSchema = z.strictObject({
  auth: z.enum(['on', 'off']),
  isApplied: z
    .boolean()
    .describe('Whether etcd has this state of authentication and exactly these permissions.'),
  users: z.array(
    z.strictObject({
      name: z.string(),
      read: z.array(z.string()),
      write: z.array(z.string()),
      existsInEtcd: z.boolean(),
      passwordSalt: z
        .string()
        .nullable()
        .describe(
          "The beginning of the password's bcrypt hash, from which the same hash can be computed again.",
        ),
    }),
  ),
});

export const getUsers = endpoint({
  method: 'get',
  path,
  operationId: 'getUsers',
  schemaNames: { response: 'UserList' },
  access: { role: 'viewer', scope: 'tenant' },
  summary: 'List the etcd users of the spec',
  description: 'The list has neither root nor the users that were made in etcd itself.',
  answers: { 200: { description: 'The users', schema: usersListSchema } },
  refusals: [404],
  async handle({ params: { tenantId } }, { deps }) {
    const tenant = await requireTenant(deps, tenantId);
    const users = meaningOfUsers(tenant.spec.users).map((user) => ({
      ...user,
      existsInEtcd: hasReachedEtcd(tenant, user.name),
      passwordSalt: passwordOf(tenant, user.name)?.slice(0, saltLength) ?? null,
    }));
    return { status: 200, body: { auth: tenant.spec.auth, isApplied: isApplied(tenant), users } };
  },
});

const userChangeSchema = permissionsSchema.extend({
  passwordHash: passwordHashSchema.optional().describe('A new password, as a bcrypt hash.'),
});

const usersBodySchema = z.strictObject({
  users: z
    .record(managedUserSchema, userChangeSchema.nullable())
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
    'Each named user gets exactly the prefixes that are sent, and null removes it. Other users and omitted passwords ' +
    'stay. If the cluster is running, the operation succeeds when etcd has the change.',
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
      const unknown = Object.keys(users).find(
        (name) => users[name] === null && !permissionsOf(newest, name) && !isRemoved(newest, name),
      );
      if (unknown !== undefined) {
        throw new ApiError(
          'not-found',
          `The spec of "${tenantId}" has no user "${unknown}". List the users: nanny user list ${tenantId}`,
        );
      }
      refuseProblems(
        Object.entries(users).flatMap(([name, change]) =>
          permissionProblems(`users.${name}`, change ?? {}, permissionsOf(newest, name)),
        ),
      );
      const next = requireApplicable(withUsers(newest, users));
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
