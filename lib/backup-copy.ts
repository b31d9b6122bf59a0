import { Aws } from 'aws-cdk-lib';
import type { BackupCopyConfig } from './config.ts';

/**
 * The names that connect the two sites. They are fixed in advance, because CloudFormation cannot refer to a stack in another
 * account without a role there.
 */
export function copyNames(deploymentName: string, { region, account = Aws.ACCOUNT_ID }: BackupCopyConfig) {
  const bucketName = `${deploymentName}-${account}-${region}`;
  const keyAlias = `alias/${deploymentName}-copy`;
  return {
    bucketName,
    bucketArn: `arn:${Aws.PARTITION}:s3:::${bucketName}`,
    keyAlias,
    keyAliasArn: `arn:${Aws.PARTITION}:kms:${region}:${account}:${keyAlias}`,
    keyArns: `arn:${Aws.PARTITION}:kms:${region}:${account}:key/*`,
    /** IAM path of the role that S3 replicates with. The copy's policies admit it before it exists. */
    rolePath: `/etcd-nanny-replication/${deploymentName}/`,
  };
}
