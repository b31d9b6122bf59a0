import type { TenantRecord } from '../../../lambdas/model/record/tenant.ts';
import type { World } from '../../fakes/sim/world.ts';
import { createWorld } from './world.ts';

/** Stops a simulated world for good, and returns the real API over it. Writes are dropped, so every request meets this record. */
export function frozenApi(world: World, tenant: TenantRecord) {
  const drop = async () => undefined;
  const get = async (tenantId: string) => (tenantId === tenant.tenantId ? tenant : undefined);
  return createWorld({
    store: Object.assign(world.store, { get, save: drop, create: drop, putOperation: drop }),
    clock: { now: () => world.clock.now(), sleep: drop },
    keyVault: world.vault,
    pki: world.pki,
    cells: [world.cell],
    versions: { default: '3.6.18', offered: ['3.5.37', '3.6.16', '3.6.18'] },
    objectsOf: () => world.members.bucket,
  });
}
