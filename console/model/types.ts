/** API types, derived from the API's schemas. These imports add no code to the page. */

import type { Answer } from '../../client/api/request.ts';
import type { Operation } from '../../lambdas/model/operation.ts';
import type { TenantDocument } from '../../lambdas/without-api/types.ts';

export type { Operation, OperationStep, TimelineEvent } from '../../lambdas/model/operation.ts';
export type { Condition, ConditionType } from '../../lambdas/model/record/condition.ts';
export type {
  Backup,
  MemberDocument,
  QueueDocument,
  Rollout,
  TenantDocument,
  ZoneDocument,
} from '../../lambdas/without-api/types.ts';
export type BackupList = Answer<'BackupList'>;
export type Estimate = Answer<'Restore'>['estimate'];
export type Versions = Answer<'Versions'>;

export type { LogLine, LogsPage, MemberMetricsPage, MemberSample } from '../../lambdas/without-api/types.ts';
export type CertificateList = Answer<'CredentialsList'>;

export interface TenantDetails {
  readonly tenant: TenantDocument;
  readonly operations: readonly Operation[];
}
