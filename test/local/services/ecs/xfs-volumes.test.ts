// @module-tag exhaustive

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { XfsVolume } from '../../../../local/services/ecs/xfs-volume.ts';
import { type Harness, removeFolder, runInput, startHarness, until } from './harness.ts';

describe.runIf(process.getuid?.() === 0)('a volume with XFS', () => {
  let harness: Harness;
  const open = async (stateDir?: string) => {
    harness = await startHarness({
      ...(stateDir && { stateDir }),
      volumes: 'xfs',
      taskDefinition: { Volumes: [{ Name: 'data', ConfiguredAtLaunch: true }] },
    });
  };
  beforeEach(() => open());
  afterEach(async () => {
    await harness.close();
    expect(readFileSync('/proc/mounts', 'utf8')).not.toContain(harness.stateDir);
    removeFolder(harness.stateDir);
  });

  const inStatus = (taskArn: string, status: string) =>
    until(
      () => harness.task(taskArn),
      (task) => task.lastStatus === status,
    );

  async function launch(volume: { sizeInGiB: number } | { snapshotId: string }) {
    const managedEBSVolume = {
      roleArn: 'role',
      terminationPolicy: { deleteOnTermination: false },
      ...volume,
    };
    const input = runInput('', { volumeConfigurations: [{ name: 'data', managedEBSVolume }] });
    const { taskArn } = (await harness.call('RunTask', input)).tasks[0];
    await inStatus(taskArn, 'RUNNING');
    return harness.ecs.disks.volumes().at(-1)!;
  }

  async function launchAndWrite() {
    const volume = await launch({ sizeInGiB: 1 });
    writeFileSync(path.join(volume.directory, 'flushed'), 'data', { flush: true });
    writeFileSync(path.join(volume.directory, 'cached'), 'data');
    return volume;
  }

  const filesIn = (directory: string) =>
    ['cached', 'flushed'].filter((name) => {
      const file = path.join(directory, name);
      return existsSync(file) && readFileSync(file, 'utf8') === 'data';
    });

  async function filesOnSnapshotOf(volumeId: string): Promise<string[]> {
    const { snapshotId } = harness.ecs.disks.snapshot(volumeId, '', []);
    await harness.ecs.disks.settle();
    return filesIn((await launch({ snapshotId })).directory);
  }

  test('has a snapshot without the data that is only in the page cache', async () => {
    const { volumeId, directory } = await launchAndWrite();
    expect(await filesOnSnapshotOf(volumeId)).toEqual(['flushed']);
    expect(filesIn(directory)).toEqual(['cached', 'flushed']);
  });

  test.each([
    { isLost: true, files: ['flushed'] },
    { isLost: false, files: ['cached', 'flushed'] },
  ])('keeps $files after its task, if the loss of its host is $isLost', async ({ isLost, files }) => {
    const { volumeId, taskArn, directory } = await launchAndWrite();
    harness.ecs.chaos.stopTask(taskArn, 'test');
    if (isLost) harness.ecs.chaos.endTask(taskArn);
    await inStatus(taskArn, 'STOPPED');
    expect(await filesOnSnapshotOf(volumeId)).toEqual(files);
    await harness.ecs.disks.removeVolume(volumeId);
    expect(existsSync(new XfsVolume(directory).device)).toBe(false);
  });

  test('keeps all data across a restart of the cloud', async () => {
    const { directory } = await launchAndWrite();
    await until(harness.starts, (starts) => starts.length === 1);
    await harness.close();
    await open(harness.stateDir);
    await until(harness.starts, (starts) => starts.length === 2);
    expect(filesIn(directory)).toEqual(['cached', 'flushed']);
  });

  test('works again after a power cut, although another mount namespace still has it', async () => {
    const volume = new XfsVolume(path.join(harness.stateDir, 'held'));
    await volume.format(1);
    await volume.mount();
    writeFileSync(path.join(volume.directory, 'flushed'), 'data', { flush: true });
    const holder = spawn('unshare', ['--mount', 'sh', '-c', 'echo; exec cat']);
    try {
      await once(holder.stdout, 'data');
      volume.cutPower();
      await volume.unmount();
      await volume.mount();
      expect(filesIn(volume.directory)).toEqual(['flushed']);
    } finally {
      holder.kill();
      await volume.remove();
    }
  });
});
