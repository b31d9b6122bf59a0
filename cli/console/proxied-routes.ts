import type { ApiRequest } from '../../client/api/request.ts';
import { shapes } from '../../client/generated/shapes.ts';

/** The API routes that the page may call. The console rejects all others, whatever the user's credentials allow. */
const proxiedRoutes = [
  'getVersions',
  'getFleet',
  'getFleetPatch',
  'patchFleet',
  'stopFleetPatch',
  'resumeFleetPatch',
  'getQueue',
  'listZones',
  'evacuateZone',
  'resumeZone',
  'listTeams',
  'getTenant',
  'putTenant',
  'patchTenant',
  'planTenant',
  'deleteTenant',
  'getTimeline',
  'getAvailability',
  'listAvailability',
  'getLogs',
  'getMemberMetrics',
  'getRefusedClients',
  'listCredentials',
  'getUsers',
  'changeUsers',
  'listOperations',
  'getOperation',
  'cancelOperation',
  'replaceMember',
  'rotateCertificateAuthority',
  'withdrawCredentials',
  'dismissCredentials',
  'pauseTenant',
  'resumeTenant',
  'approveRecovery',
  'acknowledgeLosses',
  'listBackups',
  'takeBackup',
  'keepBackup',
  'releaseBackup',
  'proveBackup',
  'restoreTenant',
  'listDeletedTenants',
  'listLives',
  'restoreLife',
  'hibernateTenant',
  'wakeTenant',
] as const;

// Parameters have only letters, digits and dashes, so that this check and the API cannot read a path differently.
const patterns = proxiedRoutes.map((name) => ({
  method: shapes[name].method,
  path: new RegExp(`^${shapes[name].path.replaceAll(/\{\w+\}/g, '[A-Za-z0-9-]{1,64}')}$`),
}));

export const isProxied = (method: string, path: string): method is ApiRequest['method'] =>
  patterns.some((route) => route.method === method && route.path.test(path));
