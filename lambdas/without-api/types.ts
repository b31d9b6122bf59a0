// The types of the control plane that the CLI and the console use.

export type { LogLine } from '../api-kit/log-line.ts';
export type { UnreadableTenant } from '../api-kit/schemas.ts';
export type { SpecInput } from '../api-kit/spec-input.ts';
export type { MemberDocument, TenantDocument } from '../api-kit/tenant-document.ts';
export type { VersionCatalog } from '../api-kit/versions.ts';
export type { BackupObjects } from '../engine/ports/buckets.ts';
export type { StepKind } from '../engine/step.ts';
export type { ZoneDocument } from '../features/1-cluster/zones/zone-document.ts';
export type { QueueDocument } from '../features/3-maintenance/repair/queue-document.ts';
export type { MigrationDocument } from '../features/4-lifecycle/migration/document.ts';
export type { RebuildReport } from '../features/4-lifecycle/rebuild/wire.ts';
export type { downloadAnswerSchema } from '../features/4-lifecycle/restore/routes/downloads.ts';
export type { Snapshot } from '../features/4-lifecycle/restore/routes/import-snapshot.ts';
export type {
  Connection,
  CredentialFiles,
  EndpointChoice,
  PresentConnection,
} from '../features/5-oversight/connection/connection.ts';
export type { ConnectionFormat, Format } from '../features/5-oversight/connection/formats.ts';
export type { Login } from '../features/5-oversight/connection/json-clients.ts';
export type { SecretsInput } from '../features/5-oversight/connection/kubernetes-objects.ts';
export type { TunnelAnswer } from '../features/5-oversight/connection/routes/tunnel.ts';
export type { Rollout } from '../features/5-oversight/fleet/rollout.ts';
export type { DataAnswer } from '../features/5-oversight/insights/routes/data.ts';
export type { LogsPage } from '../features/5-oversight/insights/routes/logs.ts';
export type {
  MemberMetricsPage,
  MemberSample,
} from '../features/5-oversight/insights/routes/member-metrics.ts';
export type { SlowRequest } from '../features/5-oversight/insights/routes/slow-request.ts';
export type { SlowRequestPage } from '../features/5-oversight/insights/routes/slow-requests.ts';
export type { UndoReport } from '../features/5-oversight/insights/routes/undo.ts';
export type { TeamDocument } from '../features/5-oversight/teams/document.ts';
export type { Backup } from '../model/backup.ts';
export type { Fingerprint, SourceIdentity, TenantAddress } from '../model/record/migration.ts';
export type { FailoverEstimate } from '../model/record/rebuild.ts';
export type { Behind, Pin, RestoreReport } from '../model/record/restore-source.ts';
