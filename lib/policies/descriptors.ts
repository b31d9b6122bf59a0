import { Aws } from 'aws-cdk-lib';
import type { PolicyStatement } from 'aws-cdk-lib/aws-iam';
import { drillsKey, heartbeatKey } from '../../contracts/api/backups/copy.ts';
import { caKeysPrefix, descriptorsPrefix } from '../../lambdas/features/2-records/backup/descriptor.ts';
import { claimsPrefix } from '../../lambdas/features/4-lifecycle/handover/claim.ts';
import { type BucketScope, bucketKey, keysOfCells, throughBucket } from './backup-access.ts';
import { allow } from './statements.ts';

/** The bucket's key decrypts only objects that the role may read, and these are not backups. */
export const readDescriptors = (bucket: BucketScope, keyActions = ['kms:Decrypt']): PolicyStatement[] => [
  allow('ReadDescriptors', ['s3:GetObject'], [`${bucket.bucketArn}/${descriptorsPrefix}*`]),
  bucketKey(bucket, keyActions),
];

/** A role that may list only some prefixes needs this to tell a missing descriptor from a refused one. */
export const listDescriptors = ({ bucketArn }: BucketScope): PolicyStatement =>
  allow('ListDescriptors', ['s3:ListBucket'], [bucketArn], {
    StringLike: { 's3:prefix': `${descriptorsPrefix}*` },
  });

/** CA keys are only written. No function of this deployment reads them from the bucket. */
export const writeDescriptors = (bucket: BucketScope): PolicyStatement[] => [
  ...readDescriptors(bucket, ['kms:Decrypt', 'kms:GenerateDataKey']),
  listDescriptors(bucket),
  allow(
    'WriteDescriptors',
    ['s3:PutObject'],
    [descriptorsPrefix, caKeysPrefix].map((prefix) => `${bucket.bucketArn}/${prefix}*`),
  ),
  allow('DeleteCaKeys', ['s3:DeleteObject'], [`${bucket.bucketArn}/${caKeysPrefix}*`]),
];

/** Claims incarnation numbers, after a look at the descriptor and the earlier claims. */
export const claimIncarnations = (bucket: BucketScope): PolicyStatement[] => [
  listDescriptors(bucket),
  ...readDescriptors(bucket, ['kms:Decrypt', 'kms:GenerateDataKey']),
  listClaims(bucket),
  allow('Claims', ['s3:GetObject', 's3:PutObject'], [`${bucket.bucketArn}/${claimsPrefix}*`]),
];

const listClaims = ({ bucketArn }: BucketScope): PolicyStatement =>
  allow('ListClaims', ['s3:ListBucket'], [bucketArn], { StringLike: { 's3:prefix': `${claimsPrefix}*` } });

export const deleteClaims = (bucket: BucketScope): PolicyStatement[] => [
  listClaims(bucket),
  allow('DeleteClaims', ['s3:DeleteObject'], [`${bucket.bucketArn}/${claimsPrefix}*`]),
];

export const writeHeartbeat = ({ bucketArn }: BucketScope): PolicyStatement =>
  allow('WriteHeartbeat', ['s3:PutObject'], [`${bucketArn}/${heartbeatKey}`]);

/** What each reader needs of another deployment's bucket. */
const sourceKeys = {
  api: [`${descriptorsPrefix}*`, `${caKeysPrefix}*`, drillsKey],
  backup: [`${descriptorsPrefix}*`],
  worker: keysOfCells,
};

/** Read access to the buckets of the setting `restoreSources`. */
export function readSources(buckets: readonly string[], reader: keyof typeof sourceKeys): PolicyStatement[] {
  if (buckets.length === 0) return [];
  const arns = buckets.map((name) => `arn:${Aws.PARTITION}:s3:::${name}`);
  return [
    allow('ListSources', ['s3:ListBucket'], arns),
    allow(
      'ReadSources',
      ['s3:GetObject'],
      arns.flatMap((arn) => sourceKeys[reader].map((key) => `${arn}/${key}`)),
    ),
    allow('SourceKeys', ['kms:Decrypt'], ['*'], throughBucket(arns)),
  ];
}
