import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { EC2Client } from '@aws-sdk/client-ec2';
import { S3Client } from '@aws-sdk/client-s3';
import { recoveredSuffix } from '../../contracts/api/backups/copy.ts';
import { DynamoPurgeStore, Ec2Volumes } from '../../lambdas/without-api/purge.ts';
import { ask } from '../check/aws/ask.ts';
import { readStacks } from '../check/aws/stacks.ts';
import { CannotCheck } from '../check/cannot-check.ts';
import { findDeployment } from '../check/deployed/deployment.ts';
import type { Api } from '../deployment/api.ts';
import { type AwsAccess, clientOf } from '../system/aws-access.ts';
import type { World } from '../system/world.ts';
import type { BackupBucket } from './bucket-place.ts';
import { VersionedBucket } from './versioned-bucket.ts';

/** The resources of a deployment that hold the data of its tenants. */
export interface Site {
  /** The ARN of the credentials, for the receipt. */
  readonly caller: string;
  readonly deploymentName: string;
  readonly tableName: string;
  readonly store: DynamoPurgeStore;
  readonly bucket: VersionedBucket;
  readonly copies: readonly BackupBucket[];
  readonly volumes: Pick<Ec2Volumes, 'list' | 'remove'>;
  readonly cacheDir: string;
}

/**
 * Uses the caller's own AWS credentials. No role of the control plane may delete an object version, so that neither the API
 * nor a compromised function can destroy backups for good.
 * @param copyProfile the AWS profile for the buckets at the second site
 * @throws CannotCheck
 */
export async function openSite(
  world: World,
  { target }: Api,
  copyProfile: string | undefined,
): Promise<Site> {
  const access = { region: target.region, endpoint: target.awsEndpoint, credentials: target.credentials };
  const parts = { stacks: () => readStacks(access) };
  const { deploymentName, stacks } = await findDeployment({ parts, url: target.url });
  const outputs = stacks.find(({ name }) => name === `${deploymentName}-state`)?.outputs ?? {};
  const { TableName: tableName, BackupBucketName, CopyBucketName, CopyRegion } = outputs;
  if (tableName === undefined || BackupBucketName === undefined)
    throw new CannotCheck(`the stack ${deploymentName}-state names no table and bucket`, 'Deploy it again.');

  const caller = await ask('sts:GetCallerIdentity', () => world.identityOf(target));
  if (caller === null) throw new CannotCheck('AWS does not say whose credentials these are', 'Log in again.');

  const copies: BackupBucket[] = [];
  if (CopyBucketName !== undefined && CopyRegion !== undefined) {
    const credentials =
      copyProfile === undefined ? access.credentials : () => world.awsCredentials(copyProfile);
    const client = s3Client({ ...access, region: CopyRegion, credentials });
    copies.push(
      { role: 'replica', bucket: new VersionedBucket(client, CopyBucketName) },
      { role: 'recovered', bucket: new VersionedBucket(client, `${CopyBucketName}${recoveredSuffix}`) },
    );
  }
  return {
    caller,
    cacheDir: target.cacheDir,
    deploymentName,
    tableName,
    store: new DynamoPurgeStore({ tableName, clock: world, client: new DynamoDBClient(clientOf(access)) }),
    bucket: new VersionedBucket(s3Client(access), BackupBucketName),
    copies,
    volumes: new Ec2Volumes({ client: new EC2Client(clientOf(access)) }),
  };
}

const s3Client = (access: AwsAccess): S3Client =>
  new S3Client({ ...clientOf(access), forcePathStyle: access.endpoint !== undefined });
