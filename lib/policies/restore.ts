import type { PolicyStatement } from 'aws-cdk-lib/aws-iam';
import { type BucketScope, listBackups } from './backup.ts';
import { claimIncarnations } from './descriptors.ts';
import { copyDisks, listDisks } from './disks.ts';
import { workOnMembers } from './members.ts';
import type { CellScope, StateScope } from './scope.ts';

/**
 * Restores, hibernates and wakes tenants, with the same steps as scale. Nannies move the snapshots, so it cannot read any.
 * It copies a member's disk if that has writes which the snapshot lacks. For a rebuild of the table it
 * reads descriptors and lists backups and claims.
 */
export function restorePolicy(state: StateScope, cell: CellScope, bucket: BucketScope): PolicyStatement[] {
  const encrypted = { ...bucket, keyArn: state.keyArn };
  return [
    ...workOnMembers(state, cell),
    listDisks(),
    ...copyDisks(cell),
    listBackups(bucket),
    ...claimIncarnations(encrypted),
  ];
}
