import {
  Annotations,
  Aws,
  CfnOutput,
  Duration,
  RemovalPolicy,
  Size,
  Stack,
  type StackProps,
} from 'aws-cdk-lib';
import * as events from 'aws-cdk-lib/aws-events';
import * as targets from 'aws-cdk-lib/aws-events-targets';
import * as iam from 'aws-cdk-lib/aws-iam';
import * as kms from 'aws-cdk-lib/aws-kms';
import type { Construct } from 'constructs';
import { recoveredSuffix } from '../contracts/api/backups/copy.ts';
import { metricNamespace } from '../contracts/api/monitoring/tenant-metrics.ts';
import { envSchema } from '../lambdas/functions/copy/env.ts';
import { copyNames } from './backup-copy.ts';
import type { BackupCopyConfig, Config } from './config.ts';
import { AlarmTopic } from './constructs/alarm-topic.ts';
import { backupBucket } from './constructs/backup-bucket.ts';
import { ControlFunction } from './constructs/control-function.ts';
import { siteAlarm } from './constructs/site-alarms.ts';
import { throughBucket } from './policies/backup-access.ts';
import { copyFunctionPolicy, replicaKeyActions } from './policies/copy.ts';

export interface CopyStackProps extends StackProps {
  readonly config: Config;
  readonly copy: BackupCopyConfig;
}

/**
 * The second site: a bucket with its own key that receives the replicas, and a function that verifies and expires them. It
 * has its own alarms and topic, so it depends on nothing in the first Region.
 */
export class CopyStack extends Stack {
  constructor(scope: Construct, id: string, props: CopyStackProps) {
    const { config, copy } = props;
    const env = { region: copy.region, ...(copy.account !== undefined && { account: copy.account }) };
    super(scope, id, { ...props, env, terminationProtection: !config.ephemeral });
    const { deploymentName } = config;
    const names = copyNames(deploymentName, copy);
    // The bucket has a fixed name. If it outlived a failed first deploy, every further deploy would fail on that name.
    // Nothing is replicated before this stack is complete, so the rollback deletes no backup.
    const removalPolicy = config.ephemeral ? RemovalPolicy.DESTROY : RemovalPolicy.RETAIN_ON_UPDATE_OR_DELETE;

    const key = new kms.Key(this, 'Key', {
      description: 'etcd-nanny: the copy of backups and CA keys',
      alias: names.keyAlias,
      enableKeyRotation: true,
      removalPolicy,
    });
    // If the source has Object Lock, the destination needs it too (S3 user guide, "Using Object Lock with S3 Replication").
    const lockDays = copy.objectLockDays ?? config.backupObjectLockDays;
    const bucket = backupBucket(this, 'Copy', { key, lockDays, removalPolicy, bucketName: names.bucketName });
    const recovered = backupBucket(this, 'Recovered', {
      key,
      lockDays: undefined,
      removalPolicy,
      bucketName: `${names.bucketName}${recoveredSuffix}`,
    });
    if (config.backupObjectLockDays !== undefined && lockDays !== config.backupObjectLockDays) {
      // S3 user guide, "What does Amazon S3 replicate?".
      Annotations.of(this).addWarningV2(
        'etcd-nanny:copy-lock',
        `backupCopy.objectLockDays has no effect: replicas keep the lock of their originals, which is backupObjectLockDays (${config.backupObjectLockDays}).`,
      );
    }
    if (copy.sourceAccount !== undefined) {
      const ofSource = {
        principals: [new iam.AccountPrincipal(copy.sourceAccount)],
        conditions: {
          ArnLike: {
            'aws:PrincipalArn': `arn:${Aws.PARTITION}:iam::${copy.sourceAccount}:role${names.rolePath}*`,
          },
        },
      };
      // S3 user guide, "Configuring replication for buckets in different accounts". Deletions are not among the actions.
      bucket.addToResourcePolicy(
        new iam.PolicyStatement({
          ...ofSource,
          sid: 'Replicas',
          actions: ['s3:ReplicateObject', 's3:ReplicateTags'],
          resources: [bucket.arnForObjects('*')],
        }),
      );
      key.addToResourcePolicy(
        new iam.PolicyStatement({
          ...ofSource,
          sid: 'Replicas',
          actions: replicaKeyActions,
          resources: ['*'],
          conditions: { ...ofSource.conditions, ...throughBucket(names.bucketArn) },
        }),
      );
    }

    const { function: handler, logGroup } = new ControlFunction(this, 'Function', {
      name: 'copy',
      description: 'verifies and expires the copy of backups',
      envSchema,
      environment: {
        BUCKET: bucket.bucketName,
        RETENTION_DAYS: String(copy.retentionDays),
        METRICS_NAMESPACE: metricNamespace(deploymentName),
      },
      timeout: Duration.minutes(14),
      // The most memory that a new account may give a function, and the largest disk.
      size: { memorySize: 3008, ephemeralStorageSize: Size.gibibytes(10) },
      statements: copyFunctionPolicy({ bucketArn: names.bucketArn, keyArn: key.keyArn }),
      logRetentionDays: config.logRetentionDays,
    });
    for (const [name, task, minutes] of [
      ['Lag', 'lag', 5],
      ['Drill', 'drill', 15],
    ] as const) {
      new events.Rule(this, name, {
        description: `etcd-nanny: ${task} of the copy of backups`,
        schedule: events.Schedule.rate(Duration.minutes(minutes)),
        targets: [
          new targets.LambdaFunction(handler, { event: events.RuleTargetInput.fromObject({ task }) }),
        ],
      });
    }

    const { topic } = new AlarmTopic(this, 'Pages', { deploymentName, email: config.alarmEmail });
    siteAlarm(this, 'copy-lag', config, { topic });
    siteAlarm(this, 'copy-unverified', config, { topic });

    new CfnOutput(this, 'CopyBucketName', { value: bucket.bucketName });
    new CfnOutput(this, 'RecoveredBucketName', { value: recovered.bucketName });
    new CfnOutput(this, 'CopyFunctionName', { value: handler.functionName });
    new CfnOutput(this, 'CopyLogGroup', { value: logGroup.logGroupName });
    new CfnOutput(this, 'PagesTopicArn', { value: topic.topicArn });
  }
}
