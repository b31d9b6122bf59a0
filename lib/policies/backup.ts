import * as iam from 'aws-cdk-lib/aws-iam';
import { deleteClaims, writeDescriptors } from './descriptors.ts';
import { workOnTasks } from './members.ts';
import type { CellScope, StateScope } from './scope.ts';
import {
  claimLanes,
  decryptFor,
  deleteItems,
  listItems,
  readItems,
  sendToControllers,
  writeItems,
} from './statements.ts';

export interface BucketScope {
  readonly bucketArn: string;
  readonly cellId: string;
}

/**
 * Tells nannies to back up, lists backups, and deletes those that are past retention; the bucket keeps them as
 * noncurrent versions. It cannot read backups. It launches the worker tasks for drills.
 */
export const backupPolicy = (
  state: StateScope,
  cell: CellScope,
  bucket: BucketScope,
): iam.PolicyStatement[] => [
  readItems(state),
  listItems(state),
  writeItems(state),
  claimLanes(state),
  // Manifests are deleted with their backups.
  deleteItems(state),
  // It stores CA keys in the bucket, where S3 encrypts them.
  decryptFor(state, 'ca', 'control-plane'),
  ...writeDescriptors({ ...bucket, keyArn: state.keyArn }),
  // Claims are deleted with the backups of a deleted tenant.
  ...deleteClaims({ ...bucket, keyArn: state.keyArn }),
  ...workOnTasks(cell),
  sendToControllers([cell]),
  listBackups(bucket),
  new iam.PolicyStatement({
    sid: 'DeleteBackups',
    actions: ['s3:DeleteObject'],
    resources: [`${bucket.bucketArn}/${bucket.cellId}/*`],
  }),
];

/** Lists object keys only. They show which backups exist and which revisions they cover. */
export const listBackups = ({ bucketArn, cellId }: BucketScope): iam.PolicyStatement =>
  new iam.PolicyStatement({
    sid: 'ListBackups',
    actions: ['s3:ListBucket'],
    resources: [bucketArn],
    conditions: { StringLike: { 's3:prefix': [`${cellId}/*`] } },
  });
