import { Duration, Stack } from 'aws-cdk-lib';
import * as events from 'aws-cdk-lib/aws-events';
import * as targets from 'aws-cdk-lib/aws-events-targets';
import { type PolicyStatement, ServicePrincipal } from 'aws-cdk-lib/aws-iam';
import type * as lambda from 'aws-cdk-lib/aws-lambda';
import { SqsEventSource } from 'aws-cdk-lib/aws-lambda-event-sources';
import type { ILogGroup } from 'aws-cdk-lib/aws-logs';
import type { IQueue } from 'aws-cdk-lib/aws-sqs';
import { Construct } from 'constructs';
import type * as z from 'zod';
import { alarmNamePrefix } from '../../contracts/api/monitoring/alarm-names.ts';
import { metricNamespace } from '../../contracts/api/monitoring/tenant-metrics.ts';
import { release as ownRelease } from '../../contracts/release.ts';
import { envSchema as joinEnv } from '../../lambdas/functions/join/env.ts';
import { callerEnvSchema, controllerEnvSchema } from '../../lambdas/functions/shared/env.ts';
import type { Cell } from '../../lambdas/model/cell.ts';
import type { ControllerName } from '../../lambdas/model/controller-name.ts';
import { apiCellDocument, cellDocument, cellScope } from '../cell.ts';
import { reservedConcurrency } from '../concurrency.ts';
import type { Config } from '../config.ts';
import { resolveEtcdVersions } from '../etcd-versions.ts';
import { firstCells } from '../first-cells.ts';
import type { FleetStack } from '../fleet-stack.ts';
import type { NetworkStack } from '../network-stack.ts';
import { shareWithApi } from '../policies/api-access.ts';
import { backupPolicy } from '../policies/backup.ts';
import { backupAccessPolicy } from '../policies/backup-access.ts';
import { createPolicy } from '../policies/create.ts';
import { deletePolicy } from '../policies/delete.ts';
import { readSources, writeHeartbeat } from '../policies/descriptors.ts';
import { tagNames } from '../policies/dns.ts';
import { handoverPolicy } from '../policies/handover.ts';
import { joinPolicy } from '../policies/join.ts';
import { patchPolicy } from '../policies/patch.ts';
import { scalePolicy } from '../policies/scale.ts';
import type { CellScope, StateScope } from '../policies/scope.ts';
import { sweepPolicy } from '../policies/sweep.ts';
import type { StateStack } from '../state-stack.ts';
import { BackupAccess } from './backup-access.ts';
import { ControlFunction, type EnvironmentOf, functionLogGroup } from './control-function.ts';
import { ControllerQueues, passTimeout, sourceOptions } from './controller-queues.ts';
import { JoinRoutes } from './join-routes.ts';
import { KeepAlive } from './keep-alive.ts';
import { NetworkRelease } from './network-release.ts';
import { readInputs } from './stack-inputs.ts';
import { addSweepTriggers, type Sweep } from './sweep-triggers.ts';

export interface CellFunctionsProps {
  readonly config: Config;
  readonly cellId: string;
  readonly network: NetworkStack;
  readonly fleet: FleetStack;
  readonly state: StateStack;
}

/** The part of the control plane that works on one cell: its queues and the functions that serve them. */
export class CellFunctions extends Construct {
  readonly queues: ControllerQueues;
  /** ApiCell as JSON, for the cell's registration. */
  readonly apiDocument: string;
  /** Cell as JSON: environment CELL. */
  readonly document: string;
  readonly scope: CellScope;
  readonly functions: readonly lambda.Function[];
  readonly join: lambda.Function;
  readonly sweep: Sweep;
  /** Log group of each function. The keys become part of the outputs' names. */
  readonly logGroups: Readonly<Record<string, ILogGroup>>;

  constructor(scope: Construct, id: string, props: CellFunctionsProps) {
    super(scope, id);
    const { config, fleet, network, state } = props;
    const { deploymentName } = config;
    const cell = { id: props.cellId, deploymentName };
    const logGroups: Record<string, ILogGroup> = {};
    this.logGroups = logGroups;
    this.queues = new ControllerQueues(this, 'Queues');
    const backups = new BackupAccess(this, 'BackupAccess', {
      description: 'etcd-nanny: backup access for nannies, scoped by the join function to one tenant',
      statements: [
        ...backupAccessPolicy({
          cellId: props.cellId,
          bucketArn: state.backupBucketArn,
          keyArn: state.key.keyArn,
        }),
        ...readSources(config.restoreSources, 'worker'),
      ],
    });
    // These change with every image. With a resource of their own, an upgrade leaves the other inputs alone.
    const taskDefinitions = readInputs(
      this,
      'TaskDefinitions',
      {
        ebs: fleet.tasks.ebs.definition.taskDefinitionArn,
        ephemeral: fleet.tasks.ephemeral.definition.taskDefinitionArn,
      },
      fleet.taskDefinitionsDigest,
    );
    this.document = Stack.of(this).toJsonString({
      ...cellDocument(
        cell,
        network,
        fleet,
        { taskDefinitions, queues: this.queues.urls },
        {
          bucket: state.backups.bucketName,
          roleArn: backups.role.roleArn,
        },
      ),
      urgentQueue: this.queues.urgent.queueUrl,
      apiBudgetPercent: config.apiBudgetPercent,
      ...(config.tags && { tags: config.tags }),
    } satisfies Cell);
    this.scope = cellScope(cell, fleet, this.queues, backups.role.roleArn);

    const stateScope: StateScope = { tableArn: state.table.tableArn, keyArn: state.key.keyArn };
    const logRetentionDays = config.logRetentionDays;
    const inVpc = { vpc: network.vpc, securityGroup: network.functionSecurityGroup };
    const namespace = metricNamespace(deploymentName);
    const shared = { TABLE_NAME: state.table.tableName, CELL: this.document };
    const record = { ...shared, METRICS_NAMESPACE: namespace };
    const envWithKey = { ...record, KEY_ARN: state.key.keyArn };

    const reserved: Partial<Record<string, number>> = config.reserveConcurrency ? reservedConcurrency : {};

    const bucket = { bucketArn: state.backupBucketArn, cellId: props.cellId };
    const join = new ControlFunction(this, 'Join', {
      name: 'join',
      description: 'authenticates new members and receives their reports',
      envSchema: joinEnv,
      environment: envWithKey,
      timeout: Duration.seconds(15),
      reservedConcurrency: reserved.join,
      statements: joinPolicy(stateScope, this.scope, bucket),
      logRetentionDays,
    });
    logGroups.Join = join.logGroup;
    backups.assumedBy(join.role);
    this.join = join.function;
    this.join.addPermission('JoinApi', {
      principal: new ServicePrincipal('apigateway.amazonaws.com'),
      sourceArn: fleet.joinAddress.sourceArn,
    });

    const release = new NetworkRelease(this, 'Network', {
      securityGroup: network.functionSecurityGroup,
      logRetentionDays,
    });
    logGroups.Release = release.logGroup;

    const vpcQueues: IQueue[] = [];
    // These functions run in the VPC, because nannies listen only there.
    const worker = <S extends z.ZodObject>(
      controller: ControllerName,
      description: string,
      envSchema: S,
      environment: EnvironmentOf<S>,
      statements: PolicyStatement[],
    ) => {
      const name = `${controller[0]?.toUpperCase()}${controller.slice(1)}`;
      const {
        function: worker,
        logGroup,
        role,
      } = new ControlFunction(this, name, {
        name: controller,
        description,
        envSchema,
        environment,
        teams: config.teams,
        timeout: passTimeout,
        reservedConcurrency: reserved[controller],
        statements,
        logRetentionDays,
        network: inVpc,
      });
      logGroups[name] = logGroup;
      release.goesBetween(worker, role);
      const queue = this.queues.byController[controller];
      vpcQueues.push(queue);
      // `addSweepTriggers` connects the sweep to its queue.
      if (controller === 'sweep') queue.grantConsumeMessages(worker);
      else worker.addEventSource(new SqsEventSource(queue, sourceOptions(controller, config)));
      return worker;
    };
    const policy = (of: (state: StateScope, cell: CellScope) => PolicyStatement[]) =>
      of(stateScope, this.scope);
    const createStatements = [
      ...createPolicy(stateScope, this.scope, bucket),
      ...(config.tags ? [tagNames()] : []),
    ];
    const create = worker('create', 'creates clusters', callerEnvSchema, envWithKey, createStatements);
    const deleteStatements = deletePolicy(stateScope, this.scope, bucket);
    const remove = worker('delete', 'deletes clusters', controllerEnvSchema, record, deleteStatements);
    const scale = worker(
      'scale',
      'adds, removes and replaces members',
      callerEnvSchema,
      envWithKey,
      policy(scalePolicy),
    );
    const patch = worker(
      'patch',
      'upgrades and downgrades clusters',
      callerEnvSchema,
      envWithKey,
      policy(patchPolicy),
    );
    const restore = worker(
      'restore',
      'restores, hibernates and wakes tenants',
      callerEnvSchema,
      envWithKey,
      handoverPolicy(stateScope, this.scope, bucket),
    );
    for (const resource of [restore, ...this.queues.all]) shareWithApi(resource, deploymentName);
    this.apiDocument = Stack.of(this).toJsonString(
      apiCellDocument(cell.id, fleet, {
        taskDefinitions,
        zones: network.zones.map(({ zone }) => zone),
        queues: this.queues.urls,
        backupBucket: state.backups.bucketName,
        restoreFunction: restore.functionName,
        closed: config.closedCells.includes(cell.id),
        image: { release: ownRelease, etcdVersions: resolveEtcdVersions(config).offered },
      }),
    );
    const remediateStatements = handoverPolicy(stateScope, this.scope, bucket);
    const remediate = worker(
      'remediate',
      'repairs and recovers clusters',
      callerEnvSchema,
      envWithKey,
      remediateStatements,
    );
    remediate.addEventSource(new SqsEventSource(this.queues.urgent, sourceOptions('urgent', config)));
    const sendsHeartbeat = config.backupCopy !== undefined && props.cellId === config.cells[0]?.id;
    const backupStatements = [
      ...backupPolicy(stateScope, this.scope, bucket),
      ...readSources(config.restoreSources, 'backup'),
      ...(sendsHeartbeat ? [writeHeartbeat({ ...bucket, ...stateScope })] : []),
    ];
    const backup = worker(
      'backup',
      'takes and verifies backups',
      callerEnvSchema,
      envWithKey,
      backupStatements,
    );
    const sweep = worker(
      'sweep',
      'checks the health of every tenant and schedules its work',
      callerEnvSchema,
      envWithKey,
      policy(sweepPolicy),
    );
    // The alarms function is in a later stack. Its log group is here, so that the control-plane stack can name it.
    logGroups.Alarms = functionLogGroup(this, 'AlarmsLogs', logRetentionDays);
    const { function: joining } = join;
    this.functions = [joining, create, remove, scale, patch, restore, remediate, backup, sweep];

    new events.Rule(this, 'TaskEvents', {
      // A task that starts reports through join, so events of its start would only cost messages. A container
      // may exit more than a minute before its Fargate task is STOPPED (docs/development/aws.md).
      description: 'etcd-nanny: tasks of the cell have stopped',
      eventPattern: {
        source: ['aws.ecs'],
        detailType: ['ECS Task State Change'],
        detail: {
          clusterArn: [fleet.cluster.clusterArn],
          lastStatus: ['STOPPING', 'DEPROVISIONING', 'STOPPED'],
        },
      },
      targets: [new targets.SqsQueue(this.queues.byController.sweep)],
    });
    // Fargate announces days before that it will stop a task. AWS's documents disagree where the event names the tasks:
    // in `resources` or in `detail.affectedEntities` (docs/development/aws.md). The sweep reads both, and ignores tasks of other
    // clusters.
    new events.Rule(this, 'TaskRetirements', {
      description: 'etcd-nanny: Fargate is going to stop tasks of the cell',
      eventPattern: {
        source: ['aws.health'],
        detailType: ['AWS Health Event'],
        detail: { service: ['ECS'], eventTypeCode: ['AWS_ECS_TASK_PATCHING_RETIREMENT'] },
      },
      targets: [new targets.SqsQueue(this.queues.byController.sweep)],
    });
    new events.Rule(this, 'AlarmChanges', {
      description: 'etcd-nanny: an alarm of a tenant has changed its state',
      eventPattern: {
        source: ['aws.cloudwatch'],
        detailType: ['CloudWatch Alarm State Change'],
        detail: { alarmName: events.Match.prefix(alarmNamePrefix(deploymentName)) },
      },
      targets: [new targets.SqsQueue(this.queues.byController.sweep)],
    });
    this.sweep = { function: sweep, queue: this.queues.byController.sweep };
    // The control-plane stack starts the first cells (FirstCell).
    if (!firstCells.includes(cell.id)) {
      new JoinRoutes(this, 'JoinRoutes', { address: fleet.joinAddress, handler: this.join });
      addSweepTriggers(this, this.sweep, config);
    }
    if (sendsHeartbeat) {
      new events.Rule(this, 'Heartbeat', {
        description: 'etcd-nanny: writes the heartbeat that measures the replication lag of the backup copy',
        schedule: events.Schedule.rate(Duration.minutes(1)),
        targets: [new targets.LambdaFunction(backup)],
      });
    }
    new KeepAlive(this, 'KeepAlive', vpcQueues);
  }
}
