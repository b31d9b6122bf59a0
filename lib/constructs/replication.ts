import * as iam from 'aws-cdk-lib/aws-iam';
import type * as kms from 'aws-cdk-lib/aws-kms';
import type * as s3 from 'aws-cdk-lib/aws-s3';
import { Construct } from 'constructs';
import { copyNames } from '../backup-copy.ts';
import type { BackupCopyConfig } from '../config.ts';
import { replicationPolicy } from '../policies/copy.ts';
import { notForOtherAccounts } from '../policies/source-account.ts';
import { acknowledgeWildcards } from '../policies/wildcards.ts';

export interface ReplicationProps {
  readonly deploymentName: string;
  readonly copy: BackupCopyConfig;
  readonly bucket: s3.Bucket;
  readonly key: kms.IKey;
}

/** Replicates every new object of the backup bucket to the copy. Deletions are not replicated. */
export class Replication extends Construct {
  constructor(scope: Construct, id: string, { deploymentName, copy, bucket, key }: ReplicationProps) {
    super(scope, id);
    const names = copyNames(deploymentName, copy);
    const role = new iam.Role(this, 'Role', {
      description: 'etcd-nanny: S3 replicates backups to the second site',
      path: names.rolePath,
      assumedBy: new iam.ServicePrincipal('s3.amazonaws.com', { conditions: notForOtherAccounts }),
    });
    const statements = replicationPolicy({ bucketArn: bucket.bucketArn, keyArn: key.keyArn }, names);
    for (const statement of statements) role.addToPrincipalPolicy(statement);
    acknowledgeWildcards(role, statements);

    (bucket.node.defaultChild as s3.CfnBucket).replicationConfiguration = {
      role: role.roleArn,
      rules: [
        {
          id: 'second-site',
          status: 'Enabled',
          // A rule with a filter needs a priority and a choice for delete markers (S3 user guide, "Replication
          // configuration file elements").
          priority: 1,
          filter: { prefix: '' },
          deleteMarkerReplication: { status: 'Disabled' },
          // By default S3 does not replicate objects that are encrypted with KMS ("Replicating encrypted objects").
          sourceSelectionCriteria: { sseKmsEncryptedObjects: { status: 'Enabled' } },
          destination: {
            bucket: names.bucketArn,
            encryptionConfiguration: { replicaKmsKeyId: names.keyAliasArn },
          },
        },
      ],
    };
  }
}
