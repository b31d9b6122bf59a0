// A deletion has two stages. With a final backup it first hibernates the tenant, whose activities are those of any
// hibernation meanwhile. The phase `deleting` begins only when no write is left to save.

import type { TenantRecord } from './record/tenant.ts';

type OperationRef = NonNullable<TenantRecord['operation']>;

/** The deletion in either stage. It is deferred while an operation that cannot be interrupted ends. */
export const deletionOf = ({ operation, deferred = [] }: TenantRecord): OperationRef | undefined =>
  [operation, ...deferred].find((entry) => entry?.kind === 'delete');

/** Whether a deletion has been accepted. */
export const isBeingDeleted = (tenant: TenantRecord): boolean =>
  tenant.status.phase === 'deleting' || deletionOf(tenant) !== undefined;

/** Whether a deletion is in its first stage, in which the tenant keeps all its data. */
export const awaitsFinalBackup = (tenant: TenantRecord): boolean =>
  tenant.status.phase !== 'deleting' && deletionOf(tenant) !== undefined;

/** Whether a deletion has omitted the final backup that was wanted, because the record describes no cluster. */
export const expectsNoCluster = ({ status }: TenantRecord): boolean =>
  status.phase === 'deleting' && status.expectsNoCluster === true;

/** The cause of the handover that the current operation may begin. */
export const handoverCauseOf = ({ operation }: TenantRecord): OperationRef['kind'] | undefined =>
  operation?.kind === 'delete' ? 'hibernate' : operation?.kind;
