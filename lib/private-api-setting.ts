import { privateStage } from '../contracts/api/access/stage.ts';
import { ambiguousArns, teamArns } from './policies/api-roles.ts';
import type { TeamNames } from './policies/team-roles.ts';

export interface PrivateApiConfig {
  readonly vpcEndpointIds: readonly string[];
  /** Other accounts that may use every route. */
  readonly adminAccounts: readonly string[];
  /** By the name of a team: other accounts that may use the routes of that team's owner. */
  readonly teamAccounts: Readonly<Record<string, readonly string[]>>;
  /** The account's quota for the length of a resource policy. */
  readonly policyQuota: number;
}

interface ApiSettings {
  readonly privateApi?: PrivateApiConfig | undefined;
  readonly jwt?: unknown;
  readonly apiAllowedCidrs: readonly string[];
  readonly teams: readonly TeamNames[];
}

/** API Gateway replaces this with the ARN of the API. */
const ownApi = 'execute-api:';

/**
 * The resource policy of the private API. It allows nothing to the deployment's own account, whose callers are admitted
 * by their own policies alone, as with the public API. A caller of another account needs both its own policy and this one (API
 * Gateway developer guide, "How API Gateway resource policies affect authorization workflow").
 */
export function privateApiPolicy(setting: PrivateApiConfig, teams: readonly TeamNames[]) {
  const stage = `${ownApi}/${privateStage}`;
  const Action = 'execute-api:Invoke';
  const deny = { Effect: 'Deny', Principal: '*', Action };
  const allow = (accounts: readonly string[], Resource: readonly string[]) =>
    accounts.length === 0 ? [] : [{ Effect: 'Allow', Principal: { AWS: accounts }, Action, Resource }];
  const ofTeams = teams.filter(({ name }) => Object.hasOwn(setting.teamAccounts, name));
  return {
    Version: '2012-10-17',
    Statement: [
      {
        ...deny,
        Resource: [`${ownApi}/*`],
        Condition: { StringNotEquals: { 'aws:SourceVpce': setting.vpcEndpointIds } },
      },
      { ...deny, Resource: ambiguousArns(stage) },
      ...allow(setting.adminAccounts, [`${stage}/*`]),
      ...ofTeams.flatMap((team) =>
        allow(setting.teamAccounts[team.name] ?? [], teamArns(stage, 'owner', team)),
      ),
    ],
  };
}

/** The length that API Gateway stores, with whole ARNs. The Region is not known yet, so a long name stands for it. */
const storedLength = (policy: object): number =>
  JSON.stringify(policy)
    .replaceAll(`"${ownApi}/`, '"arn:aws:execute-api:ap-southeast-1:111122223333:a1b2c3d4e5/')
    .replaceAll(/"(\d{12})"/g, '"arn:aws:iam::$1:root"').length;

/** Settings that cannot be combined with `privateApi`, and fields of it that cannot be deployed. */
export function privateApiProblems({ privateApi, jwt, apiAllowedCidrs, teams }: ApiSettings): string[] {
  if (privateApi === undefined) return [];
  const { adminAccounts, teamAccounts, policyQuota } = privateApi;
  const unknownTeams = Object.keys(teamAccounts).filter((name) => !teams.some((team) => team.name === name));
  const both = adminAccounts.filter((account) => Object.values(teamAccounts).flat().includes(account));
  const length = storedLength(privateApiPolicy(privateApi, teams));
  return [
    jwt !== undefined &&
      'jwt: cannot be combined with privateApi, which authenticates with IAM only; remove one of them',
    apiAllowedCidrs.length > 0 &&
      "apiAllowedCidrs: cannot be combined with privateApi; remove it, and limit addresses in the VPC endpoints' security groups",
    ...unknownTeams.map((name) => `privateApi.teamAccounts: the setting teams has no team "${name}"`),
    ...both.map(
      (account) =>
        `privateApi.adminAccounts: ${account} is in teamAccounts too, which would not limit it; remove one of them`,
    ),
    length > policyQuota &&
      `privateApi: its resource policy would have ${length} characters, and API Gateway allows ${policyQuota}; raise the quota L-8B81B02C of apigateway and set privateApi.policyQuota, or let some teams assume a role in this account`,
  ].filter((problem) => problem !== false);
}
