import { Duration } from 'aws-cdk-lib';
import * as cloudwatch from 'aws-cdk-lib/aws-cloudwatch';
import type * as lambda from 'aws-cdk-lib/aws-lambda';
import type { Construct } from 'constructs';
import { runbookOf } from '../../lambdas/features/5-oversight/monitoring/alarms.ts';
import { isEchoName } from '../../lambdas/features/5-oversight/monitoring/echo-alarms.ts';
import { cellAlarms } from '../../lambdas/features/5-oversight/monitoring/fleet-alarms.ts';
import type { Config } from '../config.ts';
import { addAlarmSet, fewErrors } from './alarm-set.ts';
import type { AlertRoute } from './alarm-topic.ts';
import type { ControllerQueues } from './controller-queues.ts';

export interface CellAlarmsProps {
  readonly config: Config;
  readonly cellId: string;
  readonly route: AlertRoute;
  readonly queues: Pick<ControllerQueues, 'all' | 'dead'>;
  /** All functions of the cell, including `alarmsFunction`. */
  readonly functions: readonly lambda.IFunction[];
  /** The function that creates tenants' composite alarms. It is deployed after the echo alarms that they name. */
  readonly alarmsFunction: lambda.IFunction;
}

/** The alarms of a cell that the fleet dashboard shows. */
export const shownCellAlarms = (config: Config, cellId: string): string[] => [
  ...cellAlarms(config, cellId)
    .metric.map(({ name }) => name)
    .filter((name) => !isEchoName(name)),
  ...['dead-letters', 'old-messages', 'function-errors'].map(
    (kind) => `${config.deploymentName}-${cellId}-${kind}`,
  ),
];

const minute = Duration.minutes(1);
const fiveMinutes = Duration.minutes(5);
/**
 * A message may be delayed by 15 minutes, and fail five times, six minutes each. If it is older, no function takes it.
 */
const oldestSeconds = 45 * 60;

/**
 * The sum or the maximum of several metrics. CloudWatch takes ten at most. Deployed alarms use both forms, for example
 * `MAX(METRICS())` in communitiesuk/delta-common-infrastructure.
 */
const over = (how: 'SUM' | 'MAX', metrics: readonly cloudwatch.IMetric[], period: Duration) =>
  new cloudwatch.MathExpression({
    expression: `${how}(METRICS())`,
    usingMetrics: Object.fromEntries(metrics.map((metric, n) => [`m${n}`, metric])),
    period,
  });

/**
 * The alarms of one cell. One fault shows in several alarms, so they page together, through a composite
 * alarm. Nothing here depends on another cell or on the number of cells.
 */
export function addCellAlarms(scope: Construct, props: CellAlarmsProps): void {
  const { config, cellId, route, queues, functions } = props;
  const { deploymentName } = config;
  const highest = { statistic: 'Maximum', period: minute };
  const definitions = [
    {
      id: 'DeadLetters',
      kind: 'dead-letters',
      says: `A reconcile in cell ${cellId} has failed repeatedly, and its message is in a dead-letter queue.`,
      metric: over(
        'SUM',
        queues.dead.map((queue) => queue.metricApproximateNumberOfMessagesVisible(highest)),
        minute,
      ),
      threshold: 0,
      evaluationPeriods: 1,
    },
    {
      id: 'OldMessages',
      kind: 'old-messages',
      says: `A queue of cell ${cellId} has messages that no function is processing.`,
      metric: over(
        'MAX',
        queues.all.map((queue) => queue.metricApproximateAgeOfOldestMessage(highest)),
        minute,
      ),
      threshold: oldestSeconds,
      evaluationPeriods: 3,
    },
    {
      id: 'FunctionErrors',
      kind: 'function-errors',
      says: `Functions of cell ${cellId} are failing repeatedly.`,
      metric: over(
        'SUM',
        functions.map((each) => each.metricErrors({ statistic: 'Sum', period: fiveMinutes })),
        fiveMinutes,
      ),
      threshold: fewErrors,
      evaluationPeriods: 1,
    },
  ];
  const nameOf = (kind: string): string => `${deploymentName}-${cellId}-${kind}`;
  const others = definitions.map(
    ({ id, kind, says, ...settings }) =>
      new cloudwatch.Alarm(scope, `${id}${cellId.toUpperCase()}`, {
        ...settings,
        alarmName: nameOf(kind),
        alarmDescription: `${says} What to do: ${runbookOf(config.runbookUrl, kind)}`,
        comparisonOperator: cloudwatch.ComparisonOperator.GREATER_THAN_THRESHOLD,
        treatMissingData: cloudwatch.TreatMissingData.NOT_BREACHING,
      }),
  );
  const names = definitions.map(({ kind }) => nameOf(kind));
  const { echoes } = addAlarmSet(scope, cellAlarms(config, cellId, names), { config, route, others });
  props.alarmsFunction.node.defaultChild?.node.addDependency(...echoes);
}
