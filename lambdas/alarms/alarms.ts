import { orUnreadable } from '../core/lib/errors.ts';
import type { Clock, Log, TenantAlarms, TenantStore } from '../core/ports.ts';
import { updateTenant } from '../core/reconcile/update-tenant.ts';
import { type AlarmSettings, alarmKey, alarmsOf } from '../core/status/alarms.ts';

export interface AlarmDeps {
  readonly store: Pick<TenantStore, 'get' | 'save'>;
  readonly alarms: TenantAlarms;
  readonly settings: AlarmSettings;
  readonly clock: Clock;
  readonly log: Log;
}

/**
 * Brings one tenant's alarms to what its record says. Level-triggered: an extra pass costs one call. It takes no lease,
 * because alarms touch nothing of the cluster.
 */
export async function ensureAlarms(
  deps: AlarmDeps,
  tenantId: string,
): Promise<'ensured' | 'unfinished' | 'gone'> {
  const tenant = await deps.store.get(tenantId);
  if (tenant === undefined) return takeDown(deps, tenantId);
  const made = await deps.alarms
    .ensure(tenantId, alarmsOf(tenant, deps.settings))
    .catch((error: unknown) => ({ error }));
  // If the tenant was deleted meanwhile, then another pass takes its alarms down while this one makes them: CloudWatch refuses a composite
  // alarm whose metric alarms are gone, or keeps what was made after the other pass had ended.
  const isTouched = 'error' in made || made.changed > 0;
  if (isTouched && (await deps.store.get(tenantId)) === undefined) return takeDown(deps, tenantId);
  if ('error' in made) throw made.error;
  const { changed, unfinished } = made;
  if (changed > 0) deps.log.info('Alarms changed to match the record', { tenantId, changed });
  // Not noted as done: the next pass of the sweep asks again.
  if (unfinished) return 'unfinished';
  const noted = { key: alarmKey(tenant), at: deps.clock.now().toISOString() };
  // The key is of the record that was read: if that has changed since, the next pass of the sweep asks again.
  await updateTenant(deps, tenant, (stored) => ({ ...stored, alarms: noted }));
  return 'ensured';
}

async function takeDown({ alarms, log }: AlarmDeps, tenantId: string): Promise<'gone'> {
  const { changed } = await alarms.ensure(tenantId, undefined);
  if (changed > 0) log.info('Alarms of a deleted tenant removed', { tenantId, changed });
  return 'gone';
}

/** Removes alarms of deleted tenants: the message that a deletion sends may get lost. @returns for how many tenants */
export async function removeOrphans(deps: AlarmDeps): Promise<number> {
  let removed = 0;
  for (const tenantId of await deps.alarms.tenants()) {
    if ((await orUnreadable(deps.store.get(tenantId))) !== undefined) continue;
    await deps.alarms.ensure(tenantId, undefined);
    removed += 1;
  }
  return removed;
}
