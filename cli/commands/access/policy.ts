import { accessRoles } from '../../../contracts/api/access/route-access.ts';
import { isPrivateUrl, privateStage } from '../../../contracts/api/access/stage.ts';
import { ambiguousArns, roleArns, roleScopeProblem, teamArns } from '../../../lib/policies/api-roles.ts';
import { teamRoles } from '../../../lib/policies/team-roles.ts';
import { apiArnOf, apiIdOf } from '../../deployment/api-arn.ts';
import { readTeam } from '../../deployment/team.ts';
import { collect } from '../../options/values.ts';
import { examples, notes } from '../../output/help-text.ts';
import { CliError, UsageError, unlessCliError } from '../../system/errors.ts';
import type { CommandContext, CommonOptions } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';

/** Without white space (IAM user guide, "IAM and AWS STS character limits"). */
const managedPolicyLength = 6_144;

interface PolicyOptions extends CommonOptions {
  readonly user?: string[];
  readonly role?: string;
  readonly apiArn?: string;
}

export function definePolicy(define: Define): void {
  define<PolicyOptions>(
    'policy <role> <tenants...>',
    (command) =>
      command
        .description('print the IAM policy of a team, a viewer, an operator or a renewer')
        .option('--role <role>', 'for a team: owner (the default), operator or viewer')
        .option('--user <name>', 'for a renewer: its etcd user (repeatable)', collect)
        .option(
          '--api-arn <arn>',
          'arn:aws:execute-api:<region>:<account>:<id>, with /private for a private API (default: from the URL and your identity)',
        )
        .addHelpText(
          'after',
          examples(
            'policy team payments',
            'policy viewer acme globex',
            'policy operator "team-*"',
            'policy renewer acme --user app',
          ),
        )
        .addHelpText(
          'after',
          notes(
            'A viewer reads state, logs and metrics. An operator also changes and repairs tenants, but cannot read their data, restore or delete them. A renewer gets certificates for its users.',
            'Only a role for "*", or for a team, can list tenants, as "nanny list" and the start page of the console do.',
            'After "team", give the name of a team instead of tenants. Its role can do everything with its own tenants, and sees no others. Its members set NANNY_TEAM to that name.',
            'See docs/guides/access-control.md#roles and docs/guides/teams.md.',
          ),
        ),
    async (context, options, typed, given) => {
      const names = (given as unknown as string[]).flatMap((name) => name.split(',')).filter(Boolean);
      const arnsIn =
        typed.toLowerCase() === 'team'
          ? await ofTeam(context, names, options)
          : ofRole(typed, names, options);
      const api = await chooseApi(context, options.apiArn);
      const policy = {
        Version: '2012-10-17',
        Statement: [
          { Effect: 'Allow', Action: 'execute-api:Invoke', Resource: arnsIn(api) },
          { Effect: 'Deny', Action: 'execute-api:Invoke', Resource: ambiguousArns(api) },
        ],
      };
      if (JSON.stringify(policy).length > managedPolicyLength)
        context.progress(
          'Warning: this is too long for one managed policy. Use a prefix such as "team-*", or several policies.',
        );
      if (options.user?.includes('root'))
        context.progress("Warning: root is the administrator of the tenant's etcd.");
      context.print(policy, () => [{ verbatim: JSON.stringify(policy, undefined, 2) }]);
    },
  );
}

function ofRole(typed: string, tenants: string[], { user: users = [], role: teamRole }: PolicyOptions) {
  const role = accessRoles.find((each) => each === typed.toLowerCase());
  if (role === undefined)
    throw new UsageError(`"${typed}" is not a role. Choose one of: ${accessRoles.join(', ')}, team.`);
  const wrong =
    teamRole === undefined
      ? roleScopeProblem(role, tenants, users)
      : `--role ${teamRole} is only for a team.`;
  if (wrong !== undefined) throw new UsageError(`${wrong} See: nanny policy --help`);
  return (api: string) => roleArns(api, role, { tenants, users });
}

/** The prefix is read from the deployment, so that the policy and the limits cover the same tenants. */
async function ofTeam(context: CommandContext, [name, ...more]: string[], options: PolicyOptions) {
  const role = teamRoles.find((each) => each === (options.role ?? 'owner').toLowerCase());
  if (role === undefined)
    throw new UsageError(
      `"${options.role}" is not a role of a team. Choose one of: ${teamRoles.join(', ')}.`,
    );
  if (name === undefined || more.length > 0)
    throw new UsageError('Name one team. An IAM role that works for several teams needs the policy of each.');
  if (options.user !== undefined) throw new UsageError('--user does not apply to a team.');
  const team = await readTeam(await context.api(), name);
  return (api: string) => teamArns(api, role, team);
}

/** With --api-arn, the command must also work without a deployment. */
async function callsPrivateApi(context: CommandContext, apiId: string): Promise<boolean> {
  const url = (await context.api().catch(unlessCliError))?.target.url;
  return url !== undefined && isPrivateUrl(url) && apiIdOf(url) === apiId;
}

async function chooseApi(context: CommandContext, given: string | undefined): Promise<string> {
  const form =
    'arn:aws:execute-api:<region>:<account>:<id>, with the output ApiId of the control-plane stack, or its output ApiArn for a private API';
  if (given !== undefined) {
    const [, id, stage] = /^arn:[a-z-]+:execute-api:[a-z0-9-]+:\d{12}:(\w+)(\/private)?$/.exec(given) ?? [];
    if (id === undefined) throw new UsageError(`--api-arn must be ${form}.`);
    return stage === undefined && (await callsPrivateApi(context, id)) ? `${given}/${privateStage}` : given;
  }
  const { target } = await context.api();
  const arn = apiArnOf(target, await context.world.identityOf(target).catch(() => undefined));
  if (arn === undefined)
    throw new CliError(
      `The API's ARN does not follow from ${target.url} and your AWS credentials. Give --api-arn ${form}.`,
    );
  if (isPrivateUrl(target.url))
    context.progress(
      'This policy names an API in your own account. If the deployment is in another, give its output ApiArn as --api-arn.',
    );
  return arn;
}
