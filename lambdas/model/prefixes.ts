import { backupPrefix, fullPrefix } from '../../contracts/backup/keys.ts';
import type { TenantRecord } from './record/tenant.ts';

/** The prefix for snapshots of the current incarnation. */
export const snapshotPrefix = ({ cell, tenantId, incarnation }: TenantRecord): string =>
  fullPrefix(cell, tenantId, incarnation.number);

/** The prefix under which a worker publishes the initial snapshot of the next incarnation. */
export const preparedPrefix = ({ cell, tenantId, incarnation }: TenantRecord): string =>
  `${backupPrefix(cell, tenantId, incarnation.number)}prepared/`;
