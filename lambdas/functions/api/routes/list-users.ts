import * as z from 'zod';
import { plural } from '../../../../contracts/api/amounts.ts';
import { meaningOfUsers } from '../../../../contracts/spec/users.ts';
import { endpoint } from '../../../api-kit/endpoint.ts';
import { requireTenant } from '../../../api-kit/tenant-access.ts';
import { declaredUsers } from '../../../features/1-cluster/users/declared.ts';
import {
  hasReachedEtcd,
  isApplied,
  otherAccessOf,
  passwordOf,
  permissionsOf,
} from '../../../features/1-cluster/users/state.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

/** The version, the cost and the salt of a bcrypt hash. */
const saltLength = 29;

const userSchema = z.strictObject({
  name: z.string(),
  owner: z
    .enum(['declaration', 'request', 'etcd'])
    .describe(
      'What made the user: the field `users` of a spec, a certificate or `changeUsers`, or root in etcd itself.',
    ),
  read: z.array(z.string()),
  write: z.array(z.string()),
  roles: z
    .array(z.string())
    .describe('Roles that were granted in etcd itself. `root` makes it an administrator.'),
  otherAccess: z.array(z.string()).describe('What etcd allows it besides `read` and `write`, in words.'),
  existsInEtcd: z.boolean(),
  passwordSalt: z
    .string()
    .nullable()
    .describe(
      "The beginning of the password's bcrypt hash, from which the same hash can be computed again. Always null if the owner is `etcd`.",
    ),
});

const usersListSchema = z.strictObject({
  auth: z.enum(['on', 'off']),
  isApplied: z.boolean().describe('Whether every requested change has reached etcd.'),
  users: z.array(userSchema),
  note: z.string().nullable().describe('Why etcd may allow more than the list shows.'),
});

export const getUsers = endpoint({
  method: 'get',
  path: '/v1/tenants/{tenantId}/users',
  operationId: 'getUsers',
  schemaNames: { response: 'UserList' },
  access: { role: 'viewer', scope: 'tenant' },
  summary: "List etcd's users and what they may do",
  description: 'The list omits root. It shows a change that was made in etcd itself after some seconds.',
  answers: { 200: { description: 'The users', schema: usersListSchema } },
  refusals: [404],
  async handle({ params: { tenantId } }, { deps }) {
    const tenant = await requireTenant(deps, tenantId);
    const body = {
      auth: tenant.spec.auth,
      isApplied: isApplied(tenant),
      users: usersOf(tenant),
      note: noteOf(tenant),
    };
    return { status: 200, body };
  },
});

function usersOf(tenant: TenantRecord): z.infer<typeof userSchema>[] {
  const [declared, applied] = [declaredUsers(tenant), tenant.users?.applied];
  const managed = meaningOfUsers(tenant.spec.users).map((user) => {
    const { roles = [], access = [] } = otherAccessOf(tenant, user.name) ?? {};
    return {
      ...user,
      owner: declared.includes(user.name) ? ('declaration' as const) : ('request' as const),
      roles,
      otherAccess: access,
      existsInEtcd: hasReachedEtcd(tenant, user.name),
      passwordSalt: passwordOf(tenant, user.name)?.slice(0, saltLength) ?? null,
    };
  });
  const foreign = (applied?.others ?? [])
    .filter(({ name }) => permissionsOf(tenant, name) === undefined)
    .map(({ name, roles, access }) => ({
      name,
      owner: 'etcd' as const,
      read: [],
      write: [],
      roles,
      otherAccess: access,
      existsInEtcd: true,
      passwordSalt: null,
    }));
  return [...managed, ...foreign];
}

function noteOf({ tenantId, users }: TenantRecord): string | null {
  if (users?.applied === undefined) return null;
  const { others, unlisted } = users.applied;
  const advice = `To see them: nanny etcdctl ${tenantId} -- user list`;
  if (others === undefined)
    return `The members have not reported what was changed in etcd itself, because they run an earlier release or have too many users. ${advice}`;
  return unlisted
    ? `The list has no space for the roles of ${plural(unlisted, 'more user')}. ${advice}`
    : null;
}
