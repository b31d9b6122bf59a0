import { fnv1a } from '../../../../contracts/lib/fnv1a.ts';
import { forEachTenant } from '../../../engine/each-tenant.ts';
import type { SweepDeps } from '../../../engine/sweep-deps.ts';
import { updateTenant } from '../../../engine/update-tenant.ts';
import { taskArnsOf } from '../../../model/members.ts';
import { nothingSeen } from '../../../observe/observation.ts';
import { unownedTasks } from '../ownership.ts';
import { withUnownedTasks } from '../state.ts';

const roundMinutes = 10;

/**
 * Compares the cell's running tasks with its records, every ten minutes. That takes one call for a hundred tasks. A
 * tenant with a task that no member owns gets a note, and from then on its own sweep lists its tasks.
 */
export async function sweepUnownedTasks(
  deps: Pick<SweepDeps, 'cell' | 'store' | 'runtime' | 'clock'>,
): Promise<void> {
  const { cell, store, runtime, clock } = deps;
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
      const isNews =
        stored.cell === cell.id &&
        stored.membership?.unownedTasks === undefined &&
        Object.keys(unowned).length > 0;
      return isNews ? withUnownedTasks(stored, unowned) : undefined;
    });
  });
}
