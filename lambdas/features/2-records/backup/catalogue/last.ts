import type { Backups } from '../../../../model/record/backup.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';

/** The newest full snapshot of the current incarnation. */
export const lastOf = ({ backups, incarnation }: TenantRecord): Backups['last'] =>
  backups?.last?.incarnation === incarnation.number ? backups.last : undefined;
