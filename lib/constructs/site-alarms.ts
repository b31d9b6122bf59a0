import { Duration } from 'aws-cdk-lib';
import * as cloudwatch from 'aws-cdk-lib/aws-cloudwatch';
import type { Construct } from 'constructs';
import { copyLagLimitSeconds } from '../../contracts/api/backups/copy.ts';
import { runbookOf } from '../../lambdas/features/5-oversight/monitoring/alarms.ts';
import type { Config } from '../config.ts';
import { fleetMetric } from './alarm-set.ts';
import { type AlertRoute, notify } from './alarm-topic.ts';
import { MetricAlarm } from './metric-alarm.ts';

const { BREACHING, NOT_BREACHING } = cloudwatch.TreatMissingData;

/** The copy's alarms also go on when no values arrive, because then nothing checks the copy. */
const alarms = {
  'copy-lag': {
    id: 'CopyLag',
    metric: 'CopyLagSeconds',
    says: 'No new object has reached the copy of the backups for 15 minutes.',
    minutes: 5,
    settings: { threshold: copyLagLimitSeconds, evaluationPeriods: 2, treatMissingData: BREACHING },
  },
  'copy-unverified': {
    id: 'CopyUnverified',
    metric: 'CopyUnverifiedTenants',
    says: 'A tenant cannot be restored from the copy of the backups, or the drills there have stopped.',
    minutes: 15,
    settings: { threshold: 0, evaluationPeriods: 2, treatMissingData: BREACHING },
  },
  'old-cluster-active': {
    id: 'OldClusterActive',
    metric: 'OldClusterActive',
    says: 'A tenant was failed over to this deployment, and its old cluster still accepts writes.',
    minutes: 5,
    settings: { threshold: 0, evaluationPeriods: 3, datapointsToAlarm: 1, treatMissingData: NOT_BREACHING },
  },
} as const;

export const siteAlarmNames = Object.keys(alarms) as (keyof typeof alarms)[];

/** An alarm for the settings `backupCopy` or `restoreSources`. Each pages by itself. */
export function siteAlarm(
  scope: Construct,
  name: keyof typeof alarms,
  { deploymentName, runbookUrl }: Config,
  route: AlertRoute,
): void {
  const { id, metric, says, minutes, settings } = alarms[name];
  const alarm = new MetricAlarm(scope, id, {
    alarmName: `${deploymentName}-${name}`,
    alarmDescription: `${says} What to do: ${runbookOf(runbookUrl, name)}`,
    metric: fleetMetric(deploymentName, metric).with({ period: Duration.minutes(minutes) }),
    comparisonOperator: cloudwatch.ComparisonOperator.GREATER_THAN_THRESHOLD,
    ...settings,
  });
  // Two clusters that accept writes are a split brain.
  notify(alarm, route, name === 'old-cluster-active');
}
