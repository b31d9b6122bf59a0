import type { PolicyStatement } from 'aws-cdk-lib/aws-iam';
import {
  addAddresses,
  changeRecords,
  findZone,
  healthChecks,
  listAddresses,
  removeAddresses,
} from './dns.ts';
import type { CellScope, StateScope } from './scope.ts';
import {
  claimLanes,
  decryptFor,
  describeTasks,
  listDue,
  listItems,
  listTasks,
  passInfrastructureRole,
  passTaskRoles,
  readItems,
  runTasks,
  sendToControllers,
  stopTasks,
  tagNewTasks,
  writeItems,
} from './statements.ts';

/** Launches, describes and stops member tasks. */
export const workOnTasks = (cell: CellScope): PolicyStatement[] => [
  runTasks(cell),
  tagNewTasks(cell),
  passTaskRoles(cell),
  passInfrastructureRole(cell),
  describeTasks(cell),
  listTasks(cell),
  stopTasks(cell),
];

/**
 * Adds and removes the members of a formed cluster: their tasks, their DNS records, and the key for calling their
 * nannies.
 */
export const workOnMembers = (state: StateScope, cell: CellScope): PolicyStatement[] => [
  readItems(state),
  writeItems(state),
  claimLanes(state),
  // Rule S8 counts the unhealthy tenants of the cell before a member is taken out.
  listItems(state),
  listDue(state),
  decryptFor(state, 'control-plane'),
  ...workOnTasks(cell),
  listAddresses(),
  ...addAddresses(cell),
  ...removeAddresses(cell),
  changeRecords(cell),
  findZone(),
  healthChecks(),
  sendToControllers([cell]),
];
