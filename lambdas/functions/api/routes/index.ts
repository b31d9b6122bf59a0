import type { Endpoint } from '../../../api-kit/endpoint.ts';
import { trustMember } from '../../../features/1-cluster/consistency/routes.ts';
import {
  getOperation,
  getTimeline,
  listOperations,
} from '../../../features/1-cluster/operations/routes/history.ts';
import { pauseTenant, resumeTenant } from '../../../features/1-cluster/operations/routes/pause.ts';
import { evacuateZone, listZones, resumeZone } from '../../../features/1-cluster/zones/routes.ts';
import {
  listBackups,
  listBackupsOfLife,
  proveBackup,
  takeBackup,
} from '../../../features/2-records/backup/routes/backups.ts';
import {
  keepBackup,
  keepBackupOfLife,
  releaseBackup,
  releaseBackupOfLife,
} from '../../../features/2-records/backup/routes/keep.ts';
import { acceptCredentials } from '../../../features/2-records/certificates/routes/accept-credentials.ts';
import { postCredentials } from '../../../features/2-records/certificates/routes/credentials.ts';
import { dismissCredentials } from '../../../features/2-records/certificates/routes/dismiss.ts';
import { listCredentials } from '../../../features/2-records/certificates/routes/list-credentials.ts';
import { revokeCredentials } from '../../../features/2-records/certificates/routes/revoke.ts';
import { rotateCa } from '../../../features/2-records/certificates/routes/rotate-ca.ts';
import {
  getRenewalState,
  issueUserCertificate,
  reportCertificateUse,
} from '../../../features/2-records/certificates/routes/user-certificate.ts';
import { replaceMember } from '../../../features/3-maintenance/membership/routes/replace-member.ts';
import { getQueue } from '../../../features/3-maintenance/repair/routes/queue.ts';
import { deleteTenant } from '../../../features/4-lifecycle/deletion/routes/delete.ts';
import { listDeletedTenants } from '../../../features/4-lifecycle/deletion/routes/list-deleted.ts';
import { approveRecovery } from '../../../features/4-lifecycle/handover/routes/approve-recovery.ts';
import { hibernateTenant, wakeTenant } from '../../../features/4-lifecycle/handover/routes/hibernate.ts';
import {
  beginAttempt,
  cancelAttempt,
  commitAttempt,
  restoreCopy,
} from '../../../features/4-lifecycle/migration/routes/attempts.ts';
import { putDeparture } from '../../../features/4-lifecycle/migration/routes/departure.ts';
import {
  finishMigration,
  prepareMigration,
} from '../../../features/4-lifecycle/migration/routes/migration.ts';
import { restoreFromSource } from '../../../features/4-lifecycle/rebuild/routes/failover.ts';
import { listDescribed, rebuildTenant } from '../../../features/4-lifecycle/rebuild/routes/rebuild.ts';
import { downloadBackup, downloadLife } from '../../../features/4-lifecycle/restore/routes/downloads.ts';
import { listLives, restoreLife } from '../../../features/4-lifecycle/restore/routes/former-tenants.ts';
import { cloneIntoTeam, restoreTenant } from '../../../features/4-lifecycle/restore/routes/restore.ts';
import { listSources, listSourceTenants } from '../../../features/4-lifecycle/restore/routes/sources.ts';
import { grantUpload } from '../../../features/4-lifecycle/restore/routes/uploads.ts';
import { getAvailability, listAvailability } from '../../../features/5-oversight/availability/routes.ts';
import { cancelOperation } from '../../../features/5-oversight/cancellation/routes.ts';
import { getConnection } from '../../../features/5-oversight/connection/routes/connection.ts';
import { openTunnel } from '../../../features/5-oversight/connection/routes/tunnel.ts';
import { getFleet } from '../../../features/5-oversight/fleet/routes/fleet.ts';
import {
  getFleetPatch,
  postFleetPatch,
  resumeFleetPatch,
  stopFleetPatch,
} from '../../../features/5-oversight/fleet/routes/fleet-patch.ts';
import { previewFleetPatch } from '../../../features/5-oversight/fleet/routes/preview.ts';
import { readData } from '../../../features/5-oversight/insights/routes/data.ts';
import { getLogs } from '../../../features/5-oversight/insights/routes/logs.ts';
import { getMemberMetrics } from '../../../features/5-oversight/insights/routes/member-metrics.ts';
import { getRefusedClients } from '../../../features/5-oversight/insights/routes/refused-clients.ts';
import { listSlowRequests } from '../../../features/5-oversight/insights/routes/slow-requests.ts';
import { recordUndo } from '../../../features/5-oversight/insights/routes/undo.ts';
import { acknowledgeLosses } from '../../../features/5-oversight/monitoring/routes.ts';
import { getTeam, listTeams } from '../../../features/5-oversight/teams/routes.ts';
import { listUsage } from '../../../features/5-oversight/usage/routes/list-usage.ts';
import { exportCa, issueForMove, putArrival, returnCertificates } from './arrival.ts';
import { dryRun } from './dry-run.ts';
import { getUsers } from './list-users.ts';
import { patchSettings, patchTenant } from './patch-tenant.ts';
import { planTenant } from './plan.ts';
import { putTenant } from './put-tenant.ts';
import { getTenant, listTenants } from './read-tenants.ts';
import { patchStackResources } from './stack-resources.ts';
import { teamRouteOf } from './team-scoped.ts';
import { changeUsers } from './users.ts';
import { getVersions } from './versions.ts';

/** The OpenAPI document and the resources of IAM policies have this order. */
const declared: readonly Endpoint[] = [
  putTenant,
  getTenant,
  patchTenant,
  patchSettings,
  planTenant,
  dryRun,
  patchStackResources,
  deleteTenant,
  listTenants,
  pauseTenant,
  resumeTenant,
  hibernateTenant,
  wakeTenant,
  listOperations,
  getOperation,
  cancelOperation,
  getTimeline,
  getAvailability,
  listAvailability,
  getLogs,
  getMemberMetrics,
  replaceMember,
  trustMember,
  prepareMigration,
  beginAttempt,
  restoreCopy,
  commitAttempt,
  cancelAttempt,
  finishMigration,
  exportCa,
  issueForMove,
  returnCertificates,
  putArrival,
  putDeparture,
  approveRecovery,
  acknowledgeLosses,
  takeBackup,
  listBackups,
  keepBackup,
  releaseBackup,
  listBackupsOfLife,
  keepBackupOfLife,
  releaseBackupOfLife,
  proveBackup,
  restoreTenant,
  listDeletedTenants,
  listLives,
  restoreLife,
  cloneIntoTeam,
  downloadBackup,
  downloadLife,
  readData,
  listSlowRequests,
  getRefusedClients,
  recordUndo,
  getUsers,
  changeUsers,
  rotateCa,
  postCredentials,
  getRenewalState,
  issueUserCertificate,
  reportCertificateUse,
  acceptCredentials,
  listCredentials,
  revokeCredentials,
  dismissCredentials,
  getConnection,
  openTunnel,
  grantUpload,
  getVersions,
  listTeams,
  listUsage,
  getTeam,
  getFleet,
  postFleetPatch,
  previewFleetPatch,
  getFleetPatch,
  stopFleetPatch,
  resumeFleetPatch,
  getQueue,
  listZones,
  evacuateZone,
  resumeZone,
  listDescribed,
  rebuildTenant,
  listSources,
  listSourceTenants,
  restoreFromSource,
];

export const endpoints: readonly Endpoint[] = [...declared, ...declared.flatMap(teamRouteOf)];
