import type { PolicyStatement } from 'aws-cdk-lib/aws-iam';
import { type BucketScope, listBackups } from './backup.ts';
import { claimIncarnations } from './descriptors.ts';
import { copyDisks, listDisks } from './disks.ts';
import { workOnMembers } from './members.ts';
import type { CellScope, StateScope } from './scope.ts';

/**
 * Repairs clusters with the same steps as scale, and copies the disks of lost members. It lists backups but cannot read
 * them, because nannies move the snapshots. Before it replaces a cluster, it claims the next incarnation.
 */
export function remediatePolicy(state: StateScope, cell: CellScope, bucket: BucketScope): PolicyStatement[] {
  const encrypted = { ...bucket, keyArn: state.keyArn };
  return [
    ...workOnMembers(state, cell),
    listDisks(),
    ...copyDisks(cell),
    listBackups(bucket),
    ...claimIncarnations(encrypted),
  ];
}
