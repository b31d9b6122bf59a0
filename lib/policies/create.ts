import type { PolicyStatement } from 'aws-cdk-lib/aws-iam';
import { addAddresses, changeRecords, createNames, findZone, healthChecks, listAddresses } from './dns.ts';
import { workOnTasks } from './members.ts';
import type { CellScope, StateScope } from './scope.ts';
import {
  claimLanes,
  decryptFor,
  encryptFor,
  readItems,
  sendToControllers,
  writeItems,
} from './statements.ts';

/** Creates a cluster: keys, tasks and DNS records. It may encrypt CA keys but not decrypt them. */
export const createPolicy = (state: StateScope, cell: CellScope): PolicyStatement[] => [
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
  sendToControllers([cell]),
];
