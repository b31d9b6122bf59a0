import { routes } from '../../client/api/generated/routes.ts';
import type { ApiRequest } from '../../client/api/request.ts';

/** The API routes that the page may call. The console rejects all others, whatever the user's credentials allow. */
const proxiedRoutes = [
  routes.getVersions,
  routes.getFleet,
  routes.getFleetPatch,
  routes.patchFleet,
  routes.stopFleetPatch,
  routes.resumeFleetPatch,
  routes.getQueue,
  routes.listZones,
  routes.evacuateZone,
  routes.resumeZone,
  routes.listTeams,
  routes.getTenant,
  routes.putTenant,
  routes.patchTenant,
  routes.deleteTenant,
  routes.getTimeline,
  routes.getAvailability,
  routes.listAvailability,
  routes.getLogs,
  routes.getMemberMetrics,
  routes.listCredentials,
  routes.changeUsers,
  routes.listOperations,
  routes.getOperation,
  routes.cancelOperation,
  routes.replaceMember,
  routes.rotateCertificateAuthority,
  routes.withdrawCredentials,
  routes.dismissCredentials,
  routes.pauseTenant,
  routes.resumeTenant,
  routes.approveRecovery,
  routes.acknowledgeLosses,
  routes.listBackups,
  routes.takeBackup,
  routes.keepBackup,
  routes.releaseBackup,
  routes.proveBackup,
  routes.restoreTenant,
  routes.listDeletedTenants,
  routes.listLives,
  routes.restoreLife,
  routes.hibernateTenant,
  routes.wakeTenant,
];

// Parameters have only letters, digits and dashes, so that this check and the API cannot read a path differently.
const patterns = proxiedRoutes.map(({ method, path }) => ({
  method,
  path: new RegExp(`^${path.replaceAll(/\{\w+\}/g, '[A-Za-z0-9-]{1,64}')}$`),
}));

export const isProxied = (method: string, path: string): method is ApiRequest['method'] =>
  patterns.some((route) => route.method === method && route.path.test(path));
