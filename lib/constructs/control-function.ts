import path from 'node:path';
import { type Duration, RemovalPolicy } from 'aws-cdk-lib';
import * as ec2 from 'aws-cdk-lib/aws-ec2';
import * as iam from 'aws-cdk-lib/aws-iam';
import * as lambda from 'aws-cdk-lib/aws-lambda';
import * as logs from 'aws-cdk-lib/aws-logs';
import { Construct } from 'constructs';
import type * as z from 'zod';
import type { ControllerName } from '../../lambdas/model/controller-name.ts';
import { type Team, teamsFileName } from '../../lambdas/model/team.ts';
import { networkInterfaces } from '../policies/network-interfaces.ts';
import { acknowledgeWildcards } from '../policies/wildcards.ts';
import { bundledCode } from './bundle.ts';

const functionsFolder = path.resolve(import.meta.dirname, '../../lambdas/functions');

/** The variables that lambdas/functions/<name>/env.ts requires. A missing or misspelled one is a type error. */
export type EnvironmentOf<S extends z.ZodObject> = Record<keyof z.input<S> & string, string>;

export interface ControlFunctionProps<S extends z.ZodObject> {
  /** Folder below lambdas/functions/ that has handler.ts and env.ts. */
  readonly name:
    | 'api'
    | 'join'
    | 'guard'
    | 'wait'
    | 'register'
    | 'network-release'
    | 'inputs'
    | 'copy'
    | ControllerName;
  readonly description: string;
  readonly envSchema: S;
  readonly environment: EnvironmentOf<S>;
  /** For a handler that calls `readTeams`. @default none */
  readonly teams?: readonly Team[] | undefined;
  readonly timeout: Duration;
  /** @default the function shares the account's unreserved concurrency */
  readonly reservedConcurrency?: number | undefined;
  /** @default 512 MB of memory and of disk */
  readonly size?: Pick<lambda.FunctionProps, 'memorySize' | 'ephemeralStorageSize'>;
  /** Everything the function may do besides its logs and its network interfaces. */
  readonly statements: readonly iam.PolicyStatement[];
  readonly logRetentionDays: number;
  /** @default a new log group */
  readonly logGroup?: logs.ILogGroup | undefined;
  /** For functions that call nannies. @default outside any VPC */
  readonly network?: { readonly vpc: ec2.IVpc; readonly securityGroup: ec2.ISecurityGroup };
}

/** Defines how every control plane function is built, logged and run. */
export class ControlFunction<S extends z.ZodObject> extends Construct {
  readonly function: lambda.Function;
  readonly role: iam.IRole;
  readonly logGroup: logs.ILogGroup;

  constructor(scope: Construct, id: string, props: ControlFunctionProps<S>) {
    super(scope, id);
    const logGroup = props.logGroup ?? functionLogGroup(this, 'Logs', props.logRetentionDays);
    const role = new iam.Role(this, 'Role', {
      assumedBy: new iam.ServicePrincipal('lambda.amazonaws.com'),
      description: `etcd-nanny: function ${props.name}`,
    });
    this.role = role;
    this.logGroup = logGroup;
    const inNetwork = props.network ? networkInterfaces() : [];
    const statements = [writeLogs(logGroup), ...inNetwork, ...props.statements];
    for (const statement of statements) role.addToPrincipalPolicy(statement);
    acknowledgeWildcards(role, statements);

    const files = props.teams?.length ? { [teamsFileName]: JSON.stringify(props.teams) } : undefined;
    this.function = new lambda.Function(this, 'Function', {
      description: `etcd-nanny: ${props.description}`,
      code: bundledCode(path.join(functionsFolder, props.name), files),
      handler: 'index.handler',
      runtime: lambda.Runtime.NODEJS_24_X,
      architecture: lambda.Architecture.ARM_64,
      memorySize: 512,
      ...props.size,
      timeout: props.timeout,
      reservedConcurrentExecutions: props.reservedConcurrency,
      environment: {
        ...props.environment,
        NODE_OPTIONS: '--enable-source-maps',
      },
      role,
      // While a tenant has work in progress or is waiting, each reconcile enqueues the next one through the same
      // queues. After 16 such invocations Lambda would drop the message (Lambda developer guide, "Recursive loop
      // detection"). lambdas/engine/schedule.ts bounds the loop: it allows one message for each tenant and function,
      // and none when nothing is left to do.
      recursiveLoop: lambda.RecursiveLoop.ALLOW,
      logGroup,
      loggingFormat: lambda.LoggingFormat.JSON,
      ...(props.network
        ? {
            vpc: props.network.vpc,
            vpcSubnets: { subnetType: ec2.SubnetType.PRIVATE_ISOLATED },
            securityGroups: [props.network.securityGroup],
          }
        : {}),
    });
  }
}

export const functionLogGroup = (scope: Construct, id: string, retention: number): logs.LogGroup =>
  new logs.LogGroup(scope, id, { retention, removalPolicy: RemovalPolicy.DESTROY });

function writeLogs(logGroup: logs.ILogGroup): iam.PolicyStatement {
  return new iam.PolicyStatement({
    sid: 'WriteLogs',
    actions: ['logs:CreateLogStream', 'logs:PutLogEvents'],
    resources: [logGroup.logGroupArn],
  });
}
