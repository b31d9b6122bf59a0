import { CfnOutput, Duration, type StackProps } from 'aws-cdk-lib';
import type { ILogGroup } from 'aws-cdk-lib/aws-logs';
import type * as sns from 'aws-cdk-lib/aws-sns';
import type { Construct } from 'constructs';
import type * as z from 'zod';
import { stageOf } from '../contracts/api/access/stage.ts';
import type { authoritySchema } from '../lambdas/api-kit/authority.ts';
import { envSchema as apiEnv } from '../lambdas/functions/api/env.ts';
import { copyNames } from './backup-copy.ts';
import type { Config } from './config.ts';
import { AlarmTopic, type AlertRoute } from './constructs/alarm-topic.ts';
import { BackupAccess } from './constructs/backup-access.ts';
import { BatchReplication } from './constructs/batch-replication.ts';
import { CheckEvents } from './constructs/check-events.ts';
import { CheckRole } from './constructs/check-role.ts';
import { ControlFunction } from './constructs/control-function.ts';
import { Dashboards, dashboardUrl } from './constructs/dashboards.ts';
import { FirstCell } from './constructs/first-cell.ts';
import { FleetAlarms } from './constructs/fleet-alarms.ts';
import { siteAlarm } from './constructs/site-alarms.ts';
import { TenantApi } from './constructs/tenant-api.ts';
import { TenantGuard } from './constructs/tenant-guard.ts';
import { DependentStack } from './dependent-stack.ts';
import type { OfferedVersions } from './etcd-versions.ts';
import { cellConstructId, firstCells } from './first-cells.ts';
import type { FleetStack } from './fleet-stack.ts';
import type { FunctionsStack } from './functions-stack.ts';
import type { NetworkStack } from './network-stack.ts';
import { apiPolicy } from './policies/api.ts';
import { downloadAccessPolicy, uploadAccessPolicy } from './policies/backup-access.ts';
import { privateApiPolicy } from './private-api-setting.ts';
import type { StateStack } from './state-stack.ts';
import { trialOutput, trialTenant } from './trial.ts';

export interface BuiltCell {
  readonly id: string;
  readonly network: NetworkStack;
  readonly fleet: FleetStack;
  readonly functions: FunctionsStack;
}

export interface ControlPlaneStackProps extends StackProps {
  readonly config: Config;
  readonly etcdVersions: OfferedVersions;
  readonly state: StateStack;
  readonly cells: readonly BuiltCell[];
}

/** The parts that all cells share: the tenant API, the topic and the fleet's alarms. It refers to no cell after the third. */
export class ControlPlaneStack extends DependentStack {
  readonly topic: sns.ITopic;
  readonly route: Required<AlertRoute>;

  constructor(scope: Construct, id: string, props: ControlPlaneStackProps) {
    super(scope, id, { ...props, suppressTemplateIndentation: true });
    const { config, state } = props;
    const { deploymentName } = config;
    const alerts = new AlarmTopic(this, 'Pages', { deploymentName, email: config.alarmEmail });
    const { topic } = alerts;
    const criticalTopic = alerts.addTopic('Critical', 'critical alerts');
    const route = { topic, criticalTopic, dashboardUrl: dashboardUrl(this, deploymentName, 'fleet') };
    this.topic = topic;
    this.route = route;
    const uploads = new BackupAccess(this, 'UploadAccess', {
      description: 'etcd-nanny: upload of a snapshot for an import, scoped by the api function to one object',
      statements: uploadAccessPolicy({ bucketArn: state.backupBucketArn, keyArn: state.key.keyArn }),
    });
    const downloads = new BackupAccess(this, 'DownloadAccess', {
      description:
        'etcd-nanny: read-only access for a backup download, scoped by the api function to one backup',
      statements: downloadAccessPolicy({ bucketArn: state.backupBucketArn, keyArn: state.key.keyArn }),
    });
    const api = new ControlFunction(this, 'Api', {
      name: 'api',
      description: 'tenant API',
      envSchema: apiEnv,
      environment: {
        TABLE_NAME: state.table.tableName,
        KEY_ARN: state.key.keyArn,
        UPLOAD_ROLE_ARN: uploads.role.roleArn,
        DOWNLOAD_ROLE_ARN: downloads.role.roleArn,
        BACKUP_BUCKET: state.backups.bucketName,
        ETCD_VERSIONS: JSON.stringify(props.etcdVersions),
        TENANT_DEFAULTS: JSON.stringify(config.trial ? trialTenant : {}),
        MAX_TENANTS: String(config.maxTenants),
        ALLOWED_CIDRS: JSON.stringify(config.apiAllowedCidrs),
        AUTHORITY: JSON.stringify(authorityOf(config)),
        MAX_TENANTS_PER_CELL: String(config.maxTenantsPerCell),
        RESTORE_SOURCES: JSON.stringify(config.restoreSources),
      },
      teams: config.teams,
      timeout: Duration.seconds(15),
      statements: apiPolicy(
        { tableArn: state.table.tableArn, keyArn: state.key.keyArn },
        deploymentName,
        state.backupBucketArn,
        { upload: uploads.role.roleArn, download: downloads.role.roleArn },
        config.restoreSources,
      ),
      logRetentionDays: config.logRetentionDays,
    });
    uploads.assumedBy(api.role);
    downloads.assumedBy(api.role);
    const tenantApi = new TenantApi(this, 'TenantApi', {
      handler: api.function,
      logRetentionDays: config.logRetentionDays,
      jwt: config.jwt,
      privatePolicy: config.privateApi && privateApiPolicy(config.privateApi, config.teams),
    });
    const cells = props.cells.slice(0, firstCells.length).map(({ id: cellId, fleet, functions }) => {
      const parts = { config, cellId, state, fleet, functions: functions.cell, api: api.function };
      const { functionLogs } = new FirstCell(this, cellConstructId(cellId), parts);
      return { id: cellId, fleet, functionLogs };
    });
    const { apiId, metrics: apiMetrics } = tenantApi;
    const stage = stageOf(config.privateApi !== undefined);
    const stageArn = `arn:${this.partition}:execute-api:${this.region}:${this.account}:${apiId}/${stage}`;
    new CheckRole(this, 'Check', { stageArn, usesIam: config.jwt === undefined });
    new CheckEvents(this, 'CheckEvents', config.deploymentName);
    if (config.backupCopy !== undefined)
      new BatchReplication(this, 'BatchReplication', {
        bucketArn: state.backupBucketArn,
        copyBucketName: copyNames(deploymentName, config.backupCopy).bucketName,
        logRetentionDays: config.logRetentionDays,
      });
    const alarms = new FleetAlarms(this, 'FleetAlarms', { config, route, apiMetrics });
    if (config.restoreSources.length > 0) siteAlarm(this, 'old-cluster-active', config, route);
    new Dashboards(this, 'Dashboards', {
      config,
      cells,
      shared: { apiMetrics, apiLogGroup: api.logGroup.logGroupName, alarms: alarms.shown },
    });
    new CfnOutput(this, 'PagesTopicArn', { value: topic.topicArn });
    new CfnOutput(this, 'CriticalTopicArn', { value: criticalTopic.topicArn });
    new CfnOutput(this, 'ApiUrl', { value: tenantApi.url });
    new CfnOutput(this, 'ApiId', { value: apiId });
    if (config.privateApi) new CfnOutput(this, 'ApiArn', { value: stageArn });
    if (config.trial) new CfnOutput(this, trialOutput, { value: 'true' });
    new CfnOutput(this, 'AccessLogGroup', { value: tenantApi.accessLog.logGroupName });
    this.outputLogGroup('Api', api.logGroup);
    const guard = new TenantGuard(this, 'TenantGuard', { state, config });
    this.outputLogGroup('TenantGuard', guard.logGroup);
    guard.goesFirst();
  }

  private outputLogGroup(name: string, logGroup: ILogGroup): void {
    new CfnOutput(this, `${name}LogGroup`, { value: logGroup.logGroupName });
  }
}

/** How the api function authorizes callers. */
function authorityOf({ jwt }: Config): z.input<typeof authoritySchema> {
  if (jwt === undefined) return { kind: 'iam' };
  const { issuer: _issuer, audience: _audience, ...rule } = jwt;
  return { kind: 'jwt', ...rule };
}
