import * as iam from 'aws-cdk-lib/aws-iam';
import type { CellScope, StateScope } from './scope.ts';
import {
  changeReservations,
  decryptFor,
  listItems,
  listTenants,
  readItems,
  sendToControllers,
  writeItems,
} from './statements.ts';

/** Records requests and shows state. It reaches no task. It decrypts CA keys for the credentials route only. */
export const apiPolicy = (
  state: StateScope,
  cells: readonly CellScope[],
  bucketArn: string,
  roleArns: { readonly upload: string; readonly download: string },
): iam.PolicyStatement[] => [
  readItems(state),
  listItems(state),
  listTenants(state),
  writeItems(state),
  changeReservations(state),
  decryptFor(state, 'ca'),
  sendToControllers(cells),
  // The names of backups tell what can be restored.
  new iam.PolicyStatement({ sid: 'ListBackups', actions: ['s3:ListBucket'], resources: [bucketArn] }),
  new iam.PolicyStatement({ sid: 'LendUploads', actions: ['sts:AssumeRole'], resources: [roleArns.upload] }),
  new iam.PolicyStatement({
    sid: 'LendDownloads',
    actions: ['sts:AssumeRole'],
    resources: [roleArns.download],
  }),
];
