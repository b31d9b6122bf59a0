import type { TenantRecord } from '../../../model/tenant.ts';
import type { Backups } from '../state.ts';

/** The newest full snapshot of the current incarnation. */
export const lastOf = ({ backups, incarnation }: TenantRecord): Backups['last'] =>
  backups?.last?.incarnation === incarnation.number ? backups.last : undefined;
