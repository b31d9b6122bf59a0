import type { PolicyStatement } from 'aws-cdk-lib/aws-iam';
import type { BucketScope } from './backup.ts';
import { listDescriptors, readDescriptors } from './descriptors.ts';
import { listDisks, removeDisks } from './disks.ts';
import { changeRecords, deleteNames, findZone, healthChecks, listAddresses, removeAddresses } from './dns.ts';
import type { CellScope, StateScope } from './scope.ts';
import {
  changeReservations,
  claimLanes,
  deleteItems,
  describeTasks,
  listItems,
  listTasks,
  readItems,
  sendToControllers,
  stopTasks,
  writeItems,
} from './statements.ts';

/** Stops tasks and removes the DNS records and the tenant's record. It has no tenant's keys and launches nothing. */
export const deletePolicy = (state: StateScope, cell: CellScope, bucket: BucketScope): PolicyStatement[] => [
  readItems(state),
  // It closes operations that the deletion has superseded.
  listItems(state),
  writeItems(state),
  claimLanes(state),
  changeReservations(state),
  deleteItems(state),
  describeTasks(cell),
  listTasks(cell),
  stopTasks(cell),
  listAddresses(),
  ...removeAddresses(cell),
  deleteNames(cell),
  changeRecords(cell),
  findZone(),
  healthChecks(),
  // The descriptor shows whether a later tenant has the name.
  listDescriptors({ ...bucket, keyArn: state.keyArn }),
  ...readDescriptors({ ...bucket, keyArn: state.keyArn }),
  listDisks(),
  ...removeDisks(cell),
  sendToControllers([cell]),
];
