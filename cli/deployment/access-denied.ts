// Explains a 403 of API Gateway. The first two sentences give the most likely cause and its remedy.

import { privateApiRefusals } from '../../client/api/network-advice.ts';
import type { ApiRequest } from '../../client/api/request.ts';
import { isTeamScoped } from '../../client/team-scope.ts';
import { roleIncludes } from '../../contracts/api/access/roles.ts';
import { accessRoles } from '../../contracts/api/access/route-access.ts';
import { isPrivateUrl, stageArnOf, stageOf } from '../../contracts/api/access/stage.ts';
import { CliError } from '../system/errors.ts';
import type { World } from '../system/world.ts';
import { apiArnOf } from './api-arn.ts';
import type { Target } from './target.ts';
import { tenantIn } from './team.ts';

type Route = Pick<ApiRequest, 'method' | 'path'>;

/**
 * Distinguishes invalid credentials from a missing permission. API Gateway's message cannot be relied on for
 * that: AWS lists the messages of REST APIs only (AWS re:Post, "How do I troubleshoot HTTP 403 errors from API
 * Gateway?"), and the public API is an HTTP API. So this asks STS.
 */
export async function accessDenied(
  world: World,
  target: Target,
  route: Route,
  detail: string,
): Promise<CliError> {
  const { url, region } = target;
  const { method, path } = route;
  const arn = await world.identityOf(target).catch(() => undefined);
  const refusal = (...parts: string[]) => new CliError(parts.join(' '), { code: 'forbidden' });
  const otherKinds = isPrivateUrl(url)
    ? `${privateApiRefusals} From another account, the resource must name the deployment's account.`
    : 'A local cloud needs its --state, and a deployment with the setting "jwt" a token in NANNY_TOKEN.';
  if (arn === null) {
    return refusal(
      'You are not signed in to AWS: the credentials are unknown or have expired. Sign in (aws sso login, AWS_PROFILE, AWS_ACCESS_KEY_ID ...).',
      `${url} answered ${detail}. ${otherKinds}`,
    );
  }
  const apiArn = apiArnOf(target, arn);
  const stageArn = apiArn ? stageArnOf(apiArn) : `<ARN of the API>/${stageOf(isPrivateUrl(url))}`;
  const team = world.env.NANNY_TEAM?.trim() || undefined;
  return refusal(
    `${arn ?? 'These AWS credentials'} may not call ${method} ${path}. That needs ${neededFor(route, team)}.`,
    ...(arn === undefined || detail !== 'Forbidden' ? [`${url} answered: ${detail}.`] : []),
    ...(arn === undefined ? ['Check who you are with "aws sts get-caller-identity".'] : []),
    `The resource to allow is ${stageArn}/${method}${path}.${cautionAbout(route)} If it is allowed, check that the deployment is in ${region} (--region). ${otherKinds}`,
  );
}

/** The least access that includes the route. */
function neededFor({ method, path }: Route, team: string | undefined): string {
  const [, named] = /^\/v1\/teams\/([^/]+)/.exec(path) ?? [];
  if (named !== undefined && method === 'GET') return `a role of team ${named}, or an administrator's access`;
  const tenantId = tenantIn(path);
  const [, user] = /\/users\/([\w.-]+)\//.exec(path) ?? [];
  if (user !== undefined) return `the policy of "nanny policy renewer ${tenantId} --user ${user}"`;
  const role = accessRoles.find((each) => roleIncludes(each, method, path, []));
  if (team !== undefined) {
    if (tenantId === undefined) return "an administrator's access";
    return `the policy of "nanny policy team ${team}${role ? ` --role ${role}` : ''}"`;
  }
  const ofOwner =
    tenantId === undefined ? "an administrator's access" : `the access of an owner of "${tenantId}"`;
  const access = role ? `the policy of "nanny policy ${role} ${tenantId ?? "'*'"}"` : ofOwner;
  return isTeamScoped(method, path) ? `${access}; with a team's role, set NANNY_TEAM to its name` : access;
}

const cautionAbout = ({ method, path }: Route): string =>
  method === 'POST' && path.endsWith('/credentials')
    ? ' It issues certificates for every user, including root.'
    : '';
