import type { PolicyStatement } from 'aws-cdk-lib/aws-iam';
import { type BucketScope, listBackups } from './backup.ts';
import { listDescriptors, readDescriptors } from './descriptors.ts';
import { addAddresses, changeRecords, createNames, findZone, healthChecks, listAddresses } from './dns.ts';
import { workOnTasks } from './members.ts';
import type { CellScope, StateScope } from './scope.ts';
import {
  claimLanes,
  decryptFor,
  encryptFor,
  listItems,
  readItems,
  sendToControllers,
  writeItems,
} from './statements.ts';

/** Creates a cluster: keys, tasks and DNS records. It may encrypt CA keys but not decrypt them. */
export const createPolicy = (state: StateScope, cell: CellScope, bucket: BucketScope): PolicyStatement[] => [
  readItems(state),
  writeItems(state),
  claimLanes(state),
  encryptFor(state, 'ca', 'control-plane'),
  decryptFor(state, 'control-plane'),
  ...workOnTasks(cell),
  createNames(cell),
  ...addAddresses(cell),
  listAddresses(),
  changeRecords(cell),
  findZone(),
  healthChecks(),
  // The descriptor shows whether the record has been rewound to before the end of the create.
  listDescriptors({ ...bucket, keyArn: state.keyArn }),
  ...readDescriptors({ ...bucket, keyArn: state.keyArn }),
  // A clone waits until the backups of its source have caught up.
  listItems(state),
  listBackups(bucket),
  sendToControllers([cell]),
];
