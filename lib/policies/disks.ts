import type * as iam from 'aws-cdk-lib/aws-iam';
import { qualifiedId } from '../../lambdas/model/cell.ts';
import type { CellScope } from './scope.ts';
import { allow } from './statements.ts';

/** Disks that outlived their tasks are tagged with their deployment and cell (lambdas/adapters/tags.ts). */
const tagValue = ({ deploymentName, cellId: id }: CellScope) => qualifiedId({ deploymentName, id });
const ofCell = (cell: CellScope) => ({ StringEquals: { 'aws:ResourceTag/etcd-nanny:cell': tagValue(cell) } });

export const listDisks = () => allow('ListDisks', ['ec2:DescribeSnapshots', 'ec2:DescribeVolumes'], ['*']);

/** Allows copies only: it neither deletes nor attaches a disk. */
export const copyDisks = (cell: CellScope): iam.PolicyStatement[] => [
  allow('CopyDisks', ['ec2:CreateSnapshot'], [cell.volumeArns], ofCell(cell)),
  allow('NewCopies', ['ec2:CreateSnapshot'], [cell.snapshotArns], {
    StringEquals: { 'aws:RequestTag/etcd-nanny:cell': tagValue(cell) },
  }),
  allow('TagNewCopies', ['ec2:CreateTags'], [cell.snapshotArns], {
    StringEquals: { 'ec2:CreateAction': 'CreateSnapshot' },
  }),
];

/** One statement for each kind. A common one would allow every action on both, such as DeleteVolume on snapshots. */
export const removeDisks = (cell: CellScope): iam.PolicyStatement[] => [
  allow('RemoveDisks', ['ec2:DeleteVolume'], [cell.volumeArns], ofCell(cell)),
  allow('RemoveCopies', ['ec2:DeleteSnapshot'], [cell.snapshotArns], ofCell(cell)),
];
