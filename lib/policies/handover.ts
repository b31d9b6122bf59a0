import type { PolicyStatement } from 'aws-cdk-lib/aws-iam';
import { type BucketScope, listBackups } from './backup.ts';
import { claimIncarnations } from './descriptors.ts';
import { copyDisks, listDisks } from './disks.ts';
import { workOnMembers } from './members.ts';
import type { CellScope, StateScope } from './scope.ts';

/**
 * For the functions that replace a cluster, remediate and restore. They take the same steps as scale, copy the disks of
 * old members and claim the next incarnation. They list backups but cannot read them, because nannies move the snapshots.
 */
export function handoverPolicy(state: StateScope, cell: CellScope, bucket: BucketScope): PolicyStatement[] {
  const encrypted = { ...bucket, keyArn: state.keyArn };
  return [
    ...workOnMembers(state, cell),
    listDisks(),
    ...copyDisks(cell),
    listBackups(bucket),
    ...claimIncarnations(encrypted),
  ];
}
