/** API types, generated from the OpenAPI document. These imports add no code to the page. */

import type { Operation, TenantDocument } from '../../client/api/documents.ts';
import type { Answer } from '../../client/api/request.ts';

export type {
  Condition,
  ConditionType,
  LogLine,
  LogsPage,
  MemberDocument,
  MemberMetricsPage,
  MemberSample,
  Operation,
  OperationStep,
  QueueDocument,
  Rollout,
  TenantDocument,
  TimelineEvent,
  ZoneDocument,
} from '../../client/api/documents.ts';
export type { Backup } from '../../contracts/api/backups/backup.ts';
export type BackupList = Answer<'BackupList'>;
export type Estimate = Answer<'Restore'>['estimate'];
export type Versions = Answer<'Versions'>;

export type CertificateList = Answer<'CredentialsList'>;

export interface TenantDetails {
  readonly tenant: TenantDocument;
  readonly operations: readonly Operation[];
}
