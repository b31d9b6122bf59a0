import { LeaseLostError } from '../../contracts/lib/errors.ts';
import { updateTenant } from '../engine/update-tenant.ts';
import { dueAt, withMessage } from '../model/record/engine.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import type { Access, AccessFactory } from './access.ts';
import type { Acquired, HeldTenant, LeaseDeps } from './lease.ts';
import { silentMonitor } from './monitor.ts';
import { reschedule } from './pass.ts';

/** A concurrent controller keeps its own operation and backoff, because those of the record belong to the lease holder. */
export interface ConcurrentWork {
  /** Checked before each step and each save. */
  readonly mayWork: (tenant: TenantRecord) => boolean;
  readonly operationOf: Access['operationOf'];
  readonly withFailure: Access['withFailure'];
  readonly failureOf: (
    tenant: TenantRecord,
  ) => { readonly until: string; readonly reason: string } | undefined;
}

/**
 * Access without the lease, which never blocks the lease holder. Use it only for work that neither changes membership
 * nor stops anything. Two reconciles may then run at once, which is safe because the record is written before a nanny
 * is called. Calls carry the current lease holder's fence, so a nanny rejects them once it has seen a newer fence.
 */
export function concurrentAccess(work: ConcurrentWork): AccessFactory {
  return (deps, controller) => ({
    acquire: (tenantId) => holdWithoutLease(deps, tenantId, work),
    isResponsible: work.mayWork,
    passOn: async () => 'not-now',
    async restart(held) {
      await reschedule(deps, held, { kind: 'wanted', controller });
      return 'done';
    },
    operationOf: work.operationOf,
    // If two reconciles perform the same step, only the one that saved the result reports it.
    shouldReport: (saved) => saved,
    withFailure: work.withFailure,
    isRepeatedFailure(before, after) {
      const previous = work.failureOf(before)?.reason;
      return previous !== undefined && previous === work.failureOf(after)?.reason;
    },
    backoffUntil: (tenant) => work.failureOf(tenant)?.until,
    // The lease holder or the sweep publishes the tenant's metrics.
    monitor: silentMonitor,
  });
}

async function holdWithoutLease(
  deps: LeaseDeps,
  tenantId: string,
  { mayWork }: ConcurrentWork,
): Promise<Acquired | { readonly kind: 'not-now' }> {
  const found = await deps.store.get(tenantId);
  if (found === undefined) return { kind: 'gone' };
  if (!mayWork(found)) return { kind: 'not-now' };
  let current: TenantRecord = found;

  const refresh = async (): Promise<void> => {
    current = (await deps.store.get(tenantId)) ?? current;
  };
  const save: HeldTenant['save'] = async (mutate, options = {}) => {
    const { tenant, saved } = await updateTenant(deps, current, (stored) =>
      options.anyController || mayWork(stored) ? mutate(stored) : undefined,
    );
    if (tenant === undefined) throw new LeaseLostError(`Tenant ${tenantId} is gone.`);
    current = tenant;
    return saved;
  };

  return {
    kind: 'held',
    held: {
      tenant: () => current,
      fence: current.fence,
      refresh,
      save,
      ensure: async () => undefined,
      release: async (at, messageFor) => {
        if (messageFor) await save((tenant) => withMessage(tenant, messageFor, at), { anyController: true });
      },
      finish: async (mutate, nextCheckAt) => {
        await save((tenant) => dueAt(mutate(tenant), nextCheckAt), {
          anyController: true,
        });
      },
      abandon: () => undefined,
      remove: () => Promise.reject(new Error('Only the lease holder may remove a record.')),
    },
  };
}
