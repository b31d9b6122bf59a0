import type { PolicyStatement } from 'aws-cdk-lib/aws-iam';
import type { BucketScope } from './backup.ts';
import { listDescriptors, readDescriptors } from './descriptors.ts';
import type { CellScope, StateScope } from './scope.ts';
import {
  claimLanes,
  decryptFor,
  describeTasks,
  grantBackups,
  readItems,
  sendToControllers,
  writeItems,
} from './statements.ts';

/**
 * Verifies a nanny's identity against ECS, signs its certificates, records its reports, and issues its backup
 * credentials. It reads the descriptor for revocations that a restored record has forgotten.
 */
export const joinPolicy = (state: StateScope, cell: CellScope, bucket: BucketScope): PolicyStatement[] => [
  readItems(state),
  writeItems(state),
  claimLanes(state),
  decryptFor(state, 'ca'),
  describeTasks(cell),
  grantBackups(cell),
  listDescriptors({ ...bucket, keyArn: state.keyArn }),
  ...readDescriptors({ ...bucket, keyArn: state.keyArn }),
  sendToControllers([cell]),
];
