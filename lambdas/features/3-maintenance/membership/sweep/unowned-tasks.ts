import { fnv1a } from '../../../../../contracts/lib/fnv1a.ts';
import { forEachTenant } from '../../../../engine/each-tenant.ts';
import { nothingSeen } from '../../../../engine/observe/observation.ts';
import type { SweepDeps } from '../../../../engine/sweep-deps.ts';
import { updateTenant } from '../../../../engine/update-tenant.ts';
import { taskArnsOf } from '../../../../model/members.ts';
import { withUnownedTasks } from '../../../../model/record/membership.ts';
import { unownedTasks } from '../ownership.ts';

const roundMinutes = 10;

/**
 * Finds running tasks that belong to no member, by comparing the tasks of the cell (an ECS cluster) with its tenants'
 * records. Listing them takes one call for a hundred tasks. This only notes them in `unownedTasks`. From then on, the
 * tenant's own health checks list its tasks and keep that entry up to date.
 */
export async function sweepUnownedTasks(
  deps: Pick<SweepDeps, 'cell' | 'store' | 'runtime' | 'clock'>,
): Promise<void> {
  const { cell, store, runtime, clock } = deps;
  // This is called every minute and works in every tenth. The hash spreads the cells over the ten minutes.
  if ((Math.floor(clock.now().getTime() / 60_000) + fnv1a(cell.id)) % roundMinutes !== 0) return;
  const unknown = new Set(await runtime.listRunning(cell));
  const tenants = (await store.idsInCell(cell.id)).map((tenantId) => ({ tenantId }));
  await forEachTenant(deps, tenants, (tenant) => {
    for (const taskArn of taskArnsOf(tenant)) unknown.delete(taskArn);
  });
  if (unknown.size === 0) return;
  await forEachTenant(deps, await runtime.describe(cell, [...unknown]), (tenant, found) => {
    const tasks = Object.fromEntries(found.map((task) => [task.taskArn, task]));
    return updateTenant(deps, tenant, (stored) => {
      const unowned = unownedTasks(stored, { ...nothingSeen, tasks }, clock.now());
      const isFirstFinding =
        stored.cell === cell.id &&
        stored.membership?.unownedTasks === undefined &&
        Object.keys(unowned).length > 0;
      return isFirstFinding ? withUnownedTasks(stored, unowned) : undefined;
    });
  });
}
