import type { ControllerName } from '../model/controller-name.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import type { ReconcileDeps } from './deps.ts';
import type { Acquired, HeldTenant } from './lease.ts';
import type { Monitor } from './monitor.ts';

/** How a reconcile ended. The value is logged. */
export type PassResult =
  | 'gone'
  | 'not-now'
  | 'busy'
  | 'forwarded'
  | 'done'
  | 'waiting'
  | 'blocked'
  | 'taken-over';

/**
 * How a controller shares a tenant with the other controllers. There are two implementations: `exclusiveAccess` takes
 * the tenant's lease, and `concurrentAccess` runs alongside the lease holder, as backups and the sweep do.
 */
export interface Access {
  acquire(tenantId: string): Promise<Acquired | { readonly kind: 'not-now' }>;
  /** Whether the controller may work on the tenant in its current state. */
  isResponsible(tenant: TenantRecord): boolean;
  /** Ends the reconcile because the controller is no longer responsible for the tenant. */
  passOn(held: HeldTenant): Promise<PassResult>;
  /** Ends the reconcile and queues a new one for the same controller. */
  restart(held: HeldTenant): Promise<PassResult>;
  /** The operation that the controller's steps belong to. */
  operationOf(tenant: TenantRecord): TenantRecord['operation'];
  /** Whether to write a step to the journal. @param saved false if its result no longer applied to the record */
  shouldReport(saved: boolean): boolean;
  /** Records a step's failure and a backoff. */
  withFailure(tenant: TenantRecord, reason: string, now: Date): TenantRecord;
  /** Whether the records before and after `withFailure` show that the failure has already been reported. */
  isRepeatedFailure(before: TenantRecord, after: TenantRecord): boolean;
  /** When the backoff after a failed step expires. */
  backoffUntil(tenant: TenantRecord): string | undefined;
  readonly monitor: Monitor;
}

/** Creates the `Access` for one reconcile. */
export type AccessFactory = (deps: ReconcileDeps, controller: ControllerName) => Access;
