import { Duration, type StackProps } from 'aws-cdk-lib';
import * as events from 'aws-cdk-lib/aws-events';
import * as targets from 'aws-cdk-lib/aws-events-targets';
import type * as lambda from 'aws-cdk-lib/aws-lambda';
import { SqsEventSource } from 'aws-cdk-lib/aws-lambda-event-sources';
import { Construct } from 'constructs';
import { alarmNamePrefix } from '../contracts/api/monitoring/alarm-names.ts';
import { metricNamespace } from '../contracts/api/monitoring/tenant-metrics.ts';
import { echoAlarmsFor } from '../lambdas/features/5-oversight/monitoring/echo-alarms.ts';
import { envSchema } from '../lambdas/functions/alarms/env.ts';
import { addEndpointAlarm } from './cell-endpoint/alarm.ts';
import type { Config } from './config.ts';
import { type AlertRoute, alarmArns } from './constructs/alarm-topic.ts';
import { addCellAlarms } from './constructs/cell-alarms.ts';
import { ControlFunction } from './constructs/control-function.ts';
import { passTimeout, sourceOptions } from './constructs/controller-queues.ts';
import { Dashboards, dashboardUrl, hasOwnDashboards } from './constructs/dashboards.ts';
import { DependentStack } from './dependent-stack.ts';
import { cellConstructId } from './first-cells.ts';
import type { FleetStack } from './fleet-stack.ts';
import type { FunctionsStack } from './functions-stack.ts';
import { alarmsPolicy } from './policies/alarms.ts';
import type { StateStack } from './state-stack.ts';

export interface AlarmsStackProps extends StackProps {
  readonly config: Config;
  readonly cellId: string;
  readonly state: StateStack;
  readonly functions: FunctionsStack;
  readonly fleet: FleetStack;
  readonly route: Required<Omit<AlertRoute, 'dashboardUrl'>>;
}

/**
 * The parts of a cell that page: its own alarms, and the function that creates its tenants' alarms. It follows the
 * control-plane stack, which has the topic.
 */
export class AlarmsStack extends DependentStack {
  constructor(scope: Construct, id: string, props: AlarmsStackProps) {
    super(scope, id, props);
    const cell = new Construct(this, cellConstructId(props.cellId));
    const { config, cellId, route } = props;
    const { queues, functions, logGroups } = props.functions.cell;
    const alarmsFunction = this.addFunction(cell, props);
    addCellAlarms(cell, {
      config,
      cellId,
      route: { ...route, dashboardUrl: dashboardUrl(this, config.deploymentName, 'fleet', cellId) },
      queues,
      functions: [...functions, alarmsFunction],
      alarmsFunction,
    });
    const healthyProxies = props.fleet.endpoint?.healthyProxies;
    if (healthyProxies) addEndpointAlarm(cell, { config, cellId, route, healthyProxies });
    if (hasOwnDashboards(cellId))
      new Dashboards(this, 'Dashboards', {
        config,
        cells: [
          {
            id: cellId,
            fleet: props.fleet,
            functionLogs: Object.values(logGroups).map((group) => group.logGroupName),
          },
        ],
      });
    props.functions.registration.admitAfter(this);
  }

  /**
   * The function runs outside the VPC: it calls no nanny, and an endpoint for CloudWatch in the VPC would cost more than
   * all alarms of a dozen tenants.
   */
  private addFunction(
    scope: Construct,
    { config, cellId, state, functions, route }: AlarmsStackProps,
  ): lambda.Function {
    const { deploymentName } = config;
    const { function: handler } = new ControlFunction(scope, 'Alarms', {
      name: 'alarms',
      description: 'creates and deletes the alarms of tenants, and publishes events',
      envSchema,
      environment: {
        TABLE_NAME: state.table.tableName,
        DEPLOYMENT_NAME: deploymentName,
        METRICS_NAMESPACE: metricNamespace(deploymentName),
        TOPIC_ARN: route.topic.topicArn,
        CRITICAL_TOPIC_ARN: route.criticalTopic.topicArn,
        DASHBOARD_URL: dashboardUrl(this, deploymentName, 'tenant', cellId),
        RUNBOOK_URL: config.runbookUrl,
        PAGE_AFTER_MINUTES: String(config.pageAfterMinutes),
        API_BUDGET_PERCENT: String(config.apiBudgetPercent),
        TAGS: JSON.stringify(config.tags ?? {}),
        ECHO_ALARMS: String(echoAlarmsFor(config.maxTenantsPerCell)),
      },
      teams: config.teams,
      timeout: passTimeout,
      statements: alarmsPolicy(
        { tableArn: state.table.tableArn, keyArn: state.key.keyArn },
        {
          tenantAlarmArns: alarmArns(this, `${alarmNamePrefix(deploymentName)}*`),
          hasTags: config.tags !== undefined,
          eventBusArn: `arn:${this.partition}:events:${this.region}:${this.account}:event-bus/default`,
        },
      ),
      logRetentionDays: config.logRetentionDays,
      logGroup: functions.cell.logGroups.Alarms,
    });
    handler.addEventSource(
      new SqsEventSource(functions.cell.queues.byController.alarms, sourceOptions('alarms', config)),
    );
    new events.Rule(scope, 'EveryHour', {
      description: 'etcd-nanny: deletes the alarms of deleted tenants',
      schedule: events.Schedule.rate(Duration.hours(1)),
      targets: [new targets.LambdaFunction(handler)],
    });
    // The first cell publishes the events of all cells.
    if (cellId === config.cells[0]?.id) {
      new events.Rule(scope, 'PublishEvents', {
        description: 'etcd-nanny: publishes the events of operations that have ended',
        schedule: events.Schedule.rate(Duration.minutes(1)),
        targets: [
          new targets.LambdaFunction(handler, {
            event: events.RuleTargetInput.fromObject({ task: 'events' }),
          }),
        ],
      });
    }
    return handler;
  }
}
