import { namesDiskAsSource } from '../../../contracts/wire/released-texts.ts';
import { plural } from '../../output/format.ts';
import { CliError } from '../../system/errors.ts';
import type { VolumeView } from './inventory.ts';
import { type CheckStep, isHealthy, type Run, tenantOf, timelineOf, until } from './run.ts';

/**
 * Stops all members of the second tenant while its disks are being enlarged. The recovery then has to open their
 * snapshots on volumes of the new size, which is the most that it ever asks of RunTask.
 */
export const diskRecovery: CheckStep = {
  id: 'recover',
  title: 'Stop all members; recover from their disks',
  isIndependent: true,
  async run(run) {
    const { api, inventory } = run;
    const { restored: tenantId } = run.tenants;
    const before = await until(run, 'the second tenant to be healthy', 15, async () => {
      const tenant = await tenantOf(run, tenantId);
      return isHealthy(tenant) && tenant;
    });
    const oldGiB = before.spec.storageGiB;
    const body = { spec: { storageGiB: oldGiB + 1 }, fast: true };
    await api.call('patchTenant', { tenantId, body });
    await until(run, 'the resize to begin', 15, async () =>
      (await tenantOf(run, tenantId)).members.some(({ made }) => (made?.storageGiB ?? 0) > oldGiB),
    );
    await leaveOnlyDisks(run, tenantId);

    // A worker's volume is deleted with its task, so it has to be seen while the worker runs.
    let copy: VolumeView | undefined;
    const recovered = async () => {
      copy ??= (await inventory.describeVolumes(tenantId)).find(({ snapshotId }) => snapshotId !== undefined);
      const { clusterId, remediation } = await tenantOf(run, tenantId);
      if (remediation?.waitsForApproval)
        throw new CliError(
          `The recovery needs an approval, which this test does not give: ${remediation.reason}`,
        );
      return clusterId !== null && clusterId !== before.clusterId && remediation === null;
    };
    await until({ ...run, pollMs: 500 }, 'a new cluster', 60, recovered);
    const source = (await timelineOf(run, tenantId)).find(namesDiskAsSource);
    if (source === undefined) throw new CliError('The tenant recovered, but not from the disk of a member.');
    if (copy === undefined) return source.message;
    Object.assign(run.evidence, { diskCopy: { ...copy, snapshotGiB: oldGiB } });
    return `a disk of ${oldGiB} GiB was read on a volume of ${copy.sizeGiB} GiB, and the new cluster serves`;
  },
};

/**
 * ECS can only stop a task in an orderly way, and a recovery prefers the final snapshots that members upload then. So the
 * tenant is paused until its tasks have stopped and those snapshots are deleted.
 */
async function leaveOnlyDisks(run: Run, tenantId: string): Promise<void> {
  const { api, inventory } = run;
  await api.call('pauseTenant', { tenantId });
  try {
    const told = new Set<string>();
    // A launch that began before the pause may still add a task.
    await until(run, 'its tasks to stop', 15, async () => {
      const tasks = await inventory.tasks(tenantId);
      await Promise.all(tasks.filter((task) => !told.has(task)).map(inventory.stopTask));
      for (const task of tasks) told.add(task);
      return tasks.length === 0;
    });
    const deleted = await inventory.deleteFinalSnapshots(tenantId);
    run.progress(`  stopped ${plural(told.size, 'task')}, and deleted ${plural(deleted, 'final snapshot')}`);
  } finally {
    await api.call('resumeTenant', { tenantId });
  }
}
