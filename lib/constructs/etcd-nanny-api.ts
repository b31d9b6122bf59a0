import { Fn, Stack, Token } from 'aws-cdk-lib';
import * as iam from 'aws-cdk-lib/aws-iam';
import { Construct } from 'constructs';
import type { RoleScope } from '../../contracts/api/access/roles.ts';
import type { AccessRole } from '../../contracts/api/access/route-access.ts';
import { stageOf } from '../../contracts/api/access/stage.ts';
import { ambiguousArns, roleArns, roleScopeProblem, teamArns } from '../policies/api-roles.ts';
import { teamRoles } from '../policies/team-roles.ts';

export interface EtcdNannyApiProps {
  /** A deployment in the same account and Region. @default etcd-nanny */
  readonly deploymentName?: string;
  /** @default the output `ApiId` of the deployment's control-plane stack */
  readonly apiId?: string;
  /** Set it if the deployment has the setting `privateApi`. @default false */
  readonly privateApi?: boolean;
  /** The deployment's account, for a private API of another account. Requires `apiId`. @default the stack's account */
  readonly account?: string;
}

/** An entry of the deployment's setting `teams`. */
export interface EtcdTeam {
  readonly name: string;
  readonly prefix: string;
}

/** Grants the roles that `nanny policy` prints. Tenants are names, or prefixes such as `team-*`. Only `*` includes the lists of tenants. */
export class EtcdNannyApi extends Construct {
  readonly #arn: string;

  constructor(
    scope: Construct,
    id: string,
    { deploymentName = 'etcd-nanny', apiId, privateApi = false, account }: EtcdNannyApiProps = {},
  ) {
    super(scope, id);
    if (account !== undefined && (apiId === undefined || !privateApi))
      throw new Error(
        `EtcdNannyApi ${this.node.path}: Only a private API admits other accounts. With account, set privateApi and apiId too.`,
      );
    const { partition, region, account: ownAccount } = Stack.of(this);
    const api = apiId ?? Fn.getStackOutput(`${deploymentName}-control-plane`, 'ApiId', region);
    this.#arn = `arn:${partition}:execute-api:${region}:${account ?? ownAccount}:${api}/${stageOf(Boolean(privateApi))}`;
  }

  /** State, logs and metrics. */
  grantView(grantee: iam.IGrantable, tenants: readonly string[]): iam.Grant {
    return this.#grant(grantee, 'viewer', { tenants });
  }

  /** Also changes and repairs, but no access to the data, no restore and no deletion. */
  grantOperate(grantee: iam.IGrantable, tenants: readonly string[]): iam.Grant {
    return this.#grant(grantee, 'operator', { tenants });
  }

  /** Client certificates for these etcd users alone. */
  grantRenew(grantee: iam.IGrantable, tenants: readonly string[], users: readonly string[]): iam.Grant {
    return this.#grant(grantee, 'renewer', { tenants, users });
  }

  /** A role for the tenants of one team, with lists and reports that show no others. */
  grantTeam(
    grantee: iam.IGrantable,
    { name, prefix }: EtcdTeam,
    role: 'owner' | 'operator' | 'viewer' = 'owner',
  ): iam.Grant {
    const team = { name, prefix: prefix?.trim().replace(/\*$/, '') };
    // An empty prefix or a wildcard would include other teams.
    if (![team.name, team.prefix].every((text) => /^[a-z][a-z0-9-]*$/.test(text ?? '')))
      throw new Error(
        `EtcdNannyApi ${this.node.path}: A team needs the name and the prefix that it has in the setting teams.`,
      );
    if (!teamRoles.includes(role))
      throw new Error(
        `EtcdNannyApi ${this.node.path}: The role of a team is one of: ${teamRoles.join(', ')}.`,
      );
    return this.#allow(grantee, teamArns(this.#arn, role, team));
  }

  #grant(grantee: iam.IGrantable, role: AccessRole, scope: RoleScope): iam.Grant {
    // A token, such as the `tenantName` of an EtcdTenant, cannot be checked before the deploy.
    const names = scope.tenants.map((name) => (Token.isUnresolved(name) ? '*' : name));
    const wrong = roleScopeProblem(role, names, scope.users ?? []);
    if (wrong !== undefined) throw new Error(`EtcdNannyApi ${this.node.path}: ${wrong}`);
    return this.#allow(grantee, roleArns(this.#arn, role, scope));
  }

  #allow(grantee: iam.IGrantable, resourceArns: string[]): iam.Grant {
    grantee.grantPrincipal.addToPrincipalPolicy(
      new iam.PolicyStatement({
        effect: iam.Effect.DENY,
        actions: ['execute-api:Invoke'],
        resources: ambiguousArns(this.#arn),
      }),
    );
    return iam.Grant.addToPrincipal({
      grantee,
      actions: ['execute-api:Invoke'],
      resourceArns,
    });
  }
}
