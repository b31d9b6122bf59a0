import { CfnOutput, Fn, RemovalPolicy, type StackProps } from 'aws-cdk-lib';
import * as dynamodb from 'aws-cdk-lib/aws-dynamodb';
import * as kms from 'aws-cdk-lib/aws-kms';
import type * as s3 from 'aws-cdk-lib/aws-s3';
import type { Construct } from 'constructs';
import { copyNames } from './backup-copy.ts';
import type { Config } from './config.ts';
import { backupBucket } from './constructs/backup-bucket.ts';
import { Replication } from './constructs/replication.ts';
import { SharingStack } from './sharing-stack.ts';

export interface StateStackProps extends StackProps {
  readonly config: Config;
}

/** All that must survive: tenant records, backups, and the key that protects both. Nothing here changes with code. */
export class StateStack extends SharingStack {
  readonly table: dynamodb.Table;
  readonly backups: s3.Bucket;
  readonly key: kms.Key;

  constructor(scope: Construct, id: string, props: StateStackProps) {
    super(scope, id, { ...props, terminationProtection: !props.config.ephemeral });
    const keep = !props.config.ephemeral;
    const lockDays = props.config.backupObjectLockDays;
    const removalPolicy = keep ? RemovalPolicy.RETAIN : RemovalPolicy.DESTROY;

    this.key = new kms.Key(this, 'Key', {
      description: 'etcd-nanny: CA keys of tenants and backups',
      enableKeyRotation: true,
      removalPolicy,
    });

    this.table = new dynamodb.Table(this, 'Table', {
      partitionKey: { name: 'PK', type: dynamodb.AttributeType.STRING },
      sortKey: { name: 'SK', type: dynamodb.AttributeType.STRING },
      billingMode: dynamodb.BillingMode.PAY_PER_REQUEST,
      timeToLiveAttribute: 'expiresAt',
      pointInTimeRecoverySpecification: { pointInTimeRecoveryEnabled: true },
      deletionProtection: keep,
      removalPolicy,
    });
    this.table.addGlobalSecondaryIndex({
      indexName: 'due',
      partitionKey: { name: 'duePK', type: dynamodb.AttributeType.STRING },
      sortKey: { name: 'nextCheckAt', type: dynamodb.AttributeType.STRING },
      projectionType: dynamodb.ProjectionType.KEYS_ONLY,
    });
    this.table.addGlobalSecondaryIndex({
      indexName: 'names',
      partitionKey: { name: 'namesPK', type: dynamodb.AttributeType.STRING },
      sortKey: { name: 'tenantId', type: dynamodb.AttributeType.STRING },
      projectionType: dynamodb.ProjectionType.KEYS_ONLY,
    });

    const { key } = this;
    const { deploymentName, backupCopy: copy } = props.config;
    const emptiedWithStack = props.config.trial && !keep;
    this.backups = backupBucket(this, 'Backups', { key, lockDays, removalPolicy, emptiedWithStack });
    if (copy !== undefined) {
      new Replication(this, 'Replication', { deploymentName, copy, bucket: this.backups, key });
      new CfnOutput(this, 'CopyRegion', { value: copy.region });
      new CfnOutput(this, 'CopyBucketName', { value: copyNames(deploymentName, copy).bucketName });
    }

    new CfnOutput(this, 'TableName', { value: this.table.tableName });
    new CfnOutput(this, 'BackupBucketName', { value: this.backups.bucketName });
    new CfnOutput(this, 'BackupBucketArn', { value: this.backups.bucketArn });
    new CfnOutput(this, 'KeyArn', { value: this.key.keyArn });
  }

  /**
   * ARN of the bucket, for policies of other stacks. It comes from an output with a fixed name: ids of cdk-nag's
   * findings contain that name, and one that the CDK makes up is not known before the synth.
   */
  get backupBucketArn(): string {
    return Fn.getStackOutput(this.stackName, 'BackupBucketArn', this.region);
  }
}
