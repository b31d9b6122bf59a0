import { CfnOutput, Duration, Stack } from 'aws-cdk-lib';
import * as cloudwatch from 'aws-cdk-lib/aws-cloudwatch';
import { Construct } from 'constructs';
import { alarmKinds, alarmName } from '../../contracts/api/monitoring/alarm-names.ts';
import { metricNamespace, tenantDimension } from '../../contracts/api/monitoring/tenant-metrics.ts';
import type { ApiMetrics } from '../api-metrics.ts';
import type { Config } from '../config.ts';
import { fleetWidgets } from '../dashboards/fleet.ts';
import { anyTenant, tenantWidgets } from '../dashboards/tenant.ts';
import { firstCells } from '../first-cells.ts';
import type { FleetStack } from '../fleet-stack.ts';
import { shownCellAlarms } from './cell-alarms.ts';

export interface DashboardsProps {
  readonly config: Config;
  readonly cells: readonly {
    readonly id: string;
    readonly fleet: FleetStack;
    readonly functionLogs: readonly string[];
  }[];
  /** The parts that belong to no cell. */
  readonly shared?: {
    readonly alarms: readonly cloudwatch.IAlarm[];
    readonly apiMetrics: ApiMetrics;
    readonly apiLogGroup: string;
  };
}

type Kind = 'fleet' | 'tenant';

/** A query reads at most 50 log groups, and the control-plane stack knows only those of the first cells. */
export const hasOwnDashboards = (cellId: string): boolean => Number(cellId.slice(1)) > firstCells.length;

/** All Regions of an account share the names of dashboards (aws-solutions/qnabot-on-aws#81). */
const dashboardName = ({ region }: Stack, deploymentName: string, kind: Kind, cellId = 'c1'): string =>
  `${deploymentName}-${region}-${hasOwnDashboards(cellId) ? `${cellId}-` : ''}${kind}`;

export const dashboardUrl = (stack: Stack, deploymentName: string, kind: Kind, cellId?: string): string =>
  `https://${stack.region}.console.aws.amazon.com/cloudwatch/home?region=${stack.region}#dashboards/dashboard/${dashboardName(stack, deploymentName, kind, cellId)}`;

/** Two dashboards, $3 a month each: one for the fleet, and one for a tenant that is selected at the top. */
export class Dashboards extends Construct {
  constructor(scope: Construct, id: string, { config, cells, shared }: DashboardsProps) {
    super(scope, id);
    const [stack, { deploymentName }] = [Stack.of(this), config];
    const namespace = metricNamespace(deploymentName);
    const cellIds = cells.map((cell) => cell.id);
    const memberLogs = cells.map(({ fleet }) => fleet.logGroup.logGroupName);
    const functionLogs = [
      ...cells.flatMap((cell) => cell.functionLogs),
      ...(shared ? [shared.apiLogGroup] : []),
    ];
    const alarmNamed = (name: string) => cloudwatch.Alarm.fromAlarmName(this, name, name);
    const urlOf = (kind: Kind) => dashboardUrl(stack, deploymentName, kind, cellIds[0]);
    const settingsOf = (kind: Kind) => ({
      dashboardName: dashboardName(stack, deploymentName, kind, cellIds[0]),
      defaultInterval: Duration.hours(3),
      periodOverride: cloudwatch.PeriodOverride.INHERIT,
    });

    const ofCells = cellIds.flatMap((cellId) => shownCellAlarms(config, cellId)).map(alarmNamed);
    const fleet = {
      deploymentName,
      cellIds,
      functionLogs,
      alarms: [...ofCells, ...(shared?.alarms ?? [])],
      apiMetrics: shared?.apiMetrics,
      tenantDashboardUrl: urlOf('tenant'),
    };
    new cloudwatch.Dashboard(this, 'Fleet', { ...settingsOf('fleet'), widgets: [fleetWidgets(fleet)] });

    const alarms = alarmKinds.map((kind) => alarmNamed(alarmName(deploymentName, anyTenant, kind)));
    new cloudwatch.Dashboard(this, 'Tenant', {
      ...settingsOf('tenant'),
      variables: [
        // A pattern applies to the whole JSON, so also to queries and ARNs (CloudWatch API reference, "Dashboard Body
        // Structure and Syntax", "Variables Array Structure").
        new cloudwatch.DashboardVariable({
          id: 'tenant',
          type: cloudwatch.VariableType.PATTERN,
          inputType: cloudwatch.VariableInputType.SELECT,
          label: 'Tenant',
          value: anyTenant,
          // In quotes, because the name of a deployment may have a hyphen.
          values: cloudwatch.Values.fromSearch(
            `{"${namespace}",${tenantDimension}} MetricName="WriteMargin"`,
            tenantDimension,
          ),
          visible: true,
        }),
      ],
      widgets: [tenantWidgets({ namespace, cellIds, alarms, functionLogs, memberLogs })],
    });
    new CfnOutput(stack, 'FleetDashboardUrl', { value: urlOf('fleet') });
    new CfnOutput(stack, 'TenantDashboardUrl', { value: urlOf('tenant') });
  }
}
