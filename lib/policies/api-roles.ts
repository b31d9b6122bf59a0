import { type RoleScope, resourcesOfRole } from '../../contracts/api/access/roles.ts';
import type { AccessRole } from '../../contracts/api/access/route-access.ts';
import { stageArnOf } from '../../contracts/api/access/stage.ts';
import { userSegment } from '../../contracts/api/access/user-segment.ts';
import { tenantIdSchema } from '../../contracts/spec/names.ts';
import { clientUserSchema } from '../../contracts/spec/users.ts';
import { resourcesOfTeam, type TeamNames, type TeamRole } from './team-roles.ts';

/** What is wrong with the names for a policy. A wildcard in a user would include others, as `ro*` includes `root`. */
export function roleScopeProblem(
  role: AccessRole,
  tenants: readonly string[],
  users: readonly string[],
): string | undefined {
  if (tenants.length === 0) return 'Name at least one tenant.';
  const wrong = tenants.find(
    (name) => !tenantIdSchema.safeParse(name).success && !/^([a-z][a-z0-9-]*)?\*$/.test(name),
  );
  if (wrong !== undefined) return `"${wrong}" is neither the name of a tenant nor a prefix such as team-*.`;
  if ((role === 'renewer') !== users.length > 0)
    return 'A renewer needs an etcd user, and the other roles have none.';
  return users.flatMap(
    (user) =>
      clientUserSchema.safeParse(user).error?.issues.map(({ message }) => `The user "${user}" ${message}.`) ??
      [],
  )[0];
}

/** @param apiArn as for `stageArnOf` */
export const roleArns = (apiArn: string, role: AccessRole, { users = [], ...scope }: RoleScope): string[] =>
  resourcesOfRole(role, { ...scope, users: users.map(userSegment) }).map(
    (end) => `${stageArnOf(apiArn)}/${end}`,
  );

export const teamArns = (apiArn: string, role: TeamRole, team: TeamNames): string[] =>
  resourcesOfTeam(role, team).map((end) => `${stageArnOf(apiArn)}/${end}`);

/**
 * The resources to deny beside any wildcard. An HTTP API decodes a path twice and removes dot segments before the function sees
 * it (`check_http_api_request_target_decoded_twice…` in AWS's emulator evaluation suite). If IAM sees the path as it was sent,
 * `acme/*` would include `acme/../globex`. No route needs such a path.
 */
export const ambiguousArns = (apiArn: string): string[] =>
  ['*/..*', '*%*'].map((end) => `${stageArnOf(apiArn)}/${end}`);
