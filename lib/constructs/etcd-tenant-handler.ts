import { createHash } from 'node:crypto';
import path from 'node:path';
import { ArnFormat, Duration, Fn, RemovalPolicy, Stack } from 'aws-cdk-lib';
import * as events from 'aws-cdk-lib/aws-events';
import * as targets from 'aws-cdk-lib/aws-events-targets';
import * as iam from 'aws-cdk-lib/aws-iam';
import * as lambda from 'aws-cdk-lib/aws-lambda';
import * as logs from 'aws-cdk-lib/aws-logs';
import { Construct, type IDependable } from 'constructs';
import { privateStage, stageOf } from '../../contracts/api/access/stage.ts';
import type { envSchema } from '../../lambdas/functions/tenant-resource/env.ts';
import { tenantHandlerId } from '../../lambdas/model/record/stack-resource.ts';
import { bundledCode } from './bundle.ts';
import type { EnvironmentOf } from './control-function.ts';
import type { EtcdPrivateApiAccess } from './etcd-tenant-input.ts';
import { EtcdTenantNetwork, networkKeyOf } from './etcd-tenant-network.ts';
import { readInputs } from './stack-inputs.ts';

export interface CalledApi {
  readonly apiUrl: string;
  /**
   * Needed if `apiUrl` is an output of another stack: CloudFormation lists Fn::GetStackOutput for Join, If and Select,
   * but not for Split (CloudFormation User Guide).
   * @default the beginning of the URL's host
   */
  readonly apiId?: string;
  readonly privateApi: EtcdPrivateApiAccess | undefined;
}

export interface ServedTenant {
  readonly tenantName: string;
  readonly secretArn: string;
  readonly encryptionKeyArn?: string | undefined;
  /** Input of the function's daily run. */
  readonly renewal: Readonly<Record<string, unknown>>;
}

/**
 * The function behind the EtcdTenants of one stack. It is in that stack, not in the control plane, so that a stack can
 * access only its own tenants: its role may call only their API paths.
 */
export class EtcdTenantHandler extends Construct {
  readonly serviceToken: string;
  /** Part of construct ids that identifies the API. It is the same in every synth. */
  readonly apiKey: string;
  /**
   * The function's permission to invoke itself. Tenants depend on it, so it is created before the first one and deleted
   * after the last.
   */
  readonly permissions: IDependable;
  readonly #function: lambda.Function;
  readonly #role: iam.Role;
  readonly #apiId: string;
  readonly #privateApi: EtcdPrivateApiAccess | undefined;
  readonly #tenants = new Set<string>();

  /**
   * Returns the one handler for this stack and API. `privateApi` is no part of its key, because another key would
   * replace the tenants when their deployment changes that setting.
   * @throws Error if the handler exists with another `privateApi`
   */
  static of(scope: Construct, api: CalledApi): EtcdTenantHandler {
    const stack = Stack.of(scope);
    const digest = createHash('sha256')
      .update(JSON.stringify(stack.resolve(api.apiUrl)))
      .digest('hex');
    const apiKey = digest.slice(0, 8);
    const id = `${tenantHandlerId}${apiKey}`;
    const existing = stack.node.tryFindChild(id) as EtcdTenantHandler | undefined;
    if (existing === undefined) return new EtcdTenantHandler(stack, id, api, apiKey);
    if (networkKeyOf(stack, existing.#privateApi) !== networkKeyOf(stack, api.privateApi))
      throw new Error(
        `EtcdTenant ${scope.node.path}: privateApi must be the same for all tenants of this stack and deployment, because they share one function.`,
      );
    return existing;
  }

  constructor(scope: Construct, id: string, { apiUrl, apiId, privateApi }: CalledApi, apiKey: string) {
    super(scope, id);
    this.apiKey = apiKey;
    this.#privateApi = privateApi;
    // The policy of each tenant has the ID once for each route.
    this.#apiId =
      apiId === undefined
        ? Fn.select(0, Fn.split('.', Fn.select(2, Fn.split('/', apiUrl))))
        : readInputs(this, 'Api', { ApiId: apiId }, privateApi && privateStage).ApiId;
    const logGroup = new logs.LogGroup(this, 'Logs', {
      retention: logs.RetentionDays.ONE_MONTH,
      removalPolicy: RemovalPolicy.DESTROY,
    });
    this.#role = new iam.Role(this, 'Role', {
      assumedBy: new iam.ServicePrincipal('lambda.amazonaws.com'),
      description: 'etcd-nanny: manages the tenants of this stack',
    });
    this.#role.addToPrincipalPolicy(
      new iam.PolicyStatement({
        sid: 'WriteLogs',
        actions: ['logs:CreateLogStream', 'logs:PutLogEvents'],
        resources: [logGroup.logGroupArn],
      }),
    );
    const environment: EnvironmentOf<typeof envSchema> = { API_URL: apiUrl, ROLE_NAME: this.#role.roleName };
    const network = privateApi && new EtcdTenantNetwork(this, 'Network', privateApi, this.#role);
    this.#function = new lambda.Function(this, 'Function', {
      description: 'etcd-nanny: creates, changes and deletes the tenants of this stack',
      code: bundledCode(path.resolve(import.meta.dirname, '../../lambdas/functions/tenant-resource')),
      handler: 'index.handler',
      runtime: lambda.Runtime.NODEJS_24_X,
      architecture: lambda.Architecture.ARM_64,
      memorySize: 256,
      timeout: Duration.minutes(15),
      environment: { ...environment, NODE_OPTIONS: '--enable-source-maps' },
      role: this.#role,
      // It invokes itself until the tenant is ready, which may take hours; Lambda would stop it after 16 times (control-function.ts).
      recursiveLoop: lambda.RecursiveLoop.ALLOW,
      logGroup,
      loggingFormat: lambda.LoggingFormat.JSON,
      ...network?.placement,
    });
    network?.contains(this.#function);
    this.serviceToken = this.#function.functionArn;
    // A separate policy. In the role's own policy this statement would make role and function depend on each other.
    const selfInvoke = new iam.Policy(this, 'GoOn', {
      statements: [
        new iam.PolicyStatement({
          sid: 'GoOn',
          actions: ['lambda:InvokeFunction'],
          resources: [this.#function.functionArn],
        }),
      ],
      roles: [this.#role],
    });
    this.permissions = selfInvoke;
  }

  /**
   * Lets the function manage this tenant and its secret, and check its credentials daily. The policy belongs to the
   * tenant: it is created before the tenant and deleted after it, even if another tenant replaces it.
   */
  serve(scope: Construct, { tenantName, secretArn, encryptionKeyArn, renewal }: ServedTenant): IDependable {
    if (this.#tenants.has(tenantName))
      throw new Error(
        `EtcdTenant ${scope.node.path}: this stack has another tenant "${tenantName}" already.`,
      );
    this.#tenants.add(tenantName);
    const routes = [
      ...['GET', 'PUT', 'DELETE'].map((method) => [method, '']),
      ['POST', '/plan'],
      ['PATCH', '/stack-resources'],
      ['GET', '/operations'],
      ['GET', '/connection'],
      ['GET', '/credentials'],
      ['POST', '/credentials'],
      ['GET', '/users'],
      ['PATCH', '/users'],
    ];
    const allow = (sid: string, actions: string[], resources: string[], conditions?: object) =>
      new iam.PolicyStatement({ sid, actions, resources, ...(conditions ? { conditions } : {}) });
    const viaSecretsManager = {
      StringEquals: { 'kms:ViaService': `secretsmanager.${Stack.of(this).region}.amazonaws.com` },
    };
    const access = new iam.Policy(scope, 'Access', {
      roles: [this.#role],
      statements: [
        allow(
          'CallApi',
          ['execute-api:Invoke'],
          routes.map(([method, below]) => this.#routeArn(`${method}/v1/tenants/${tenantName}${below}`)),
        ),
        allow('SeeRollback', ['cloudformation:DescribeStacks'], [Stack.of(this).stackId]),
        allow('KeepSecret', ['secretsmanager:GetSecretValue', 'secretsmanager:PutSecretValue'], [secretArn]),
        ...(encryptionKeyArn === undefined
          ? []
          : [allow('UseKey', ['kms:Decrypt', 'kms:GenerateDataKey'], [encryptionKeyArn], viaSecretsManager)]),
      ],
    });
    new events.Rule(scope, 'DailyLook', {
      description: `etcd-nanny: renews the credentials of tenant ${tenantName} before they expire`,
      schedule: events.Schedule.rate(Duration.days(1)),
      targets: [
        new targets.LambdaFunction(this.#function, { event: events.RuleTargetInput.fromObject(renewal) }),
      ],
    });
    return access;
  }

  #routeArn(route: string): string {
    return Stack.of(this).formatArn({
      service: 'execute-api',
      resource: this.#apiId,
      ...(this.#privateApi?.account && { account: this.#privateApi.account }),
      resourceName: `${stageOf(this.#privateApi !== undefined)}/${route}`,
      arnFormat: ArnFormat.SLASH_RESOURCE_NAME,
    });
  }
}
