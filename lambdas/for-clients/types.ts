// The types of the control plane that the CLI and the console use.

export type { LogLine } from '../api-kit/log-line.ts';
export type { UnreadableTenant } from '../api-kit/schemas.ts';
export type { SpecInput } from '../api-kit/spec-input.ts';
export type { MemberDocument, TenantDocument } from '../api-kit/tenant-document.ts';
export type { VersionCatalog } from '../api-kit/versions.ts';
export type { StepKind } from '../engine/step.ts';
export type {
  Connection,
  CredentialFiles,
  EndpointChoice,
  PresentConnection,
} from '../features/connection/connection.ts';
export type { ConnectionFormat, Format } from '../features/connection/formats.ts';
export type { Login } from '../features/connection/json-clients.ts';
export type { SecretsInput } from '../features/connection/kubernetes-objects.ts';
export type { TunnelAnswer } from '../features/connection/routes/tunnel.ts';
export type { Rollout } from '../features/fleet/rollout.ts';
export type { DataAnswer } from '../features/insights/routes/data.ts';
export type { LogsPage } from '../features/insights/routes/logs.ts';
export type { MemberMetricsPage, MemberSample } from '../features/insights/routes/member-metrics.ts';
export type { SlowRequest } from '../features/insights/routes/slow-request.ts';
export type { SlowRequestPage } from '../features/insights/routes/slow-requests.ts';
export type { UndoReport } from '../features/insights/routes/undo.ts';
export type { MigrationDocument } from '../features/migration/document.ts';
export type { RebuildReport } from '../features/rebuild/wire.ts';
export type { QueueDocument } from '../features/repair/queue-document.ts';
export type { downloadAnswerSchema } from '../features/restore/routes/downloads.ts';
export type { Snapshot } from '../features/restore/routes/import-snapshot.ts';
export type { TeamDocument } from '../features/teams/document.ts';
export type { ZoneDocument } from '../features/zones/zone-document.ts';
export type { Backup } from '../model/backup.ts';
export type { Fingerprint, SourceIdentity, TenantAddress } from '../model/record/migration.ts';
export type { FailoverEstimate } from '../model/record/rebuild.ts';
export type { Behind, Pin, RestoreReport } from '../model/record/restore-source.ts';
export type { BackupObjects } from '../ports/index.ts';
