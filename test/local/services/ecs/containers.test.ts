import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import { taskHealth, watchHealth } from '../../../../local/services/ecs/health.ts';
import type { HealthStatus } from '../../../../local/services/ecs/model.ts';
import { type Harness, removeFolder, runInput, startHarness, until } from './harness.ts';

const mountPoints = [{ SourceVolume: 'data', ContainerPath: '/var/data' }];
/** Writes to its volume, and exits with 1 once the file `go` is there. */
const prepare = `
const fs = require('fs'), [, folder] = process.argv;
fs.writeFileSync(folder + '/kept', 'prepared');
console.log('preparing');
setInterval(() => fs.existsSync(folder + '/go') && process.exit(1), 10);`;

describe('a container that depends on another', () => {
  let harness: Harness | undefined;
  afterEach(async () => {
    await harness?.close();
    if (harness) removeFolder(harness.stateDir);
    harness = undefined;
  });

  const withFirst = (first: object = {}, Condition = 'COMPLETE') =>
    startHarness({
      container: { DependsOn: [{ ContainerName: 'first', Condition }] },
      otherContainers: [
        {
          Name: 'first',
          Image: 'test/app:1',
          Essential: false,
          EntryPoint: ['node', '-e', prepare],
          Command: ['/var/data'],
          MountPoints: mountPoints,
          ...first,
        },
      ],
    });

  async function launch() {
    const cloud = await withFirst();
    harness = cloud;
    const { tasks } = (await cloud.call('RunTask', runInput())) as { tasks: { taskArn: string }[] };
    const { taskArn } = tasks[0]!;
    const volume = cloud.ecs.chaos.tasks()[0]!.volumes[0]!;
    await until(() => existsSync(path.join(volume, 'kept')), Boolean);
    const reaches = (status: string) =>
      until(
        () => cloud.task(taskArn),
        (task) => task.lastStatus === status,
      );
    return { cloud, taskArn, volume, reaches };
  }

  test('starts after that one has exited, with any code, and finds what it wrote', async () => {
    const { cloud, taskArn, volume, reaches } = await launch();
    expect(await cloud.task(taskArn)).toMatchObject({ lastStatus: 'PENDING' });
    expect(cloud.starts()).toEqual([]);
    writeFileSync(path.join(volume, 'go'), '');
    expect((await reaches('RUNNING')).containers).toMatchObject([
      { name: 'first', lastStatus: 'STOPPED', exitCode: 1 },
      { name: 'app', lastStatus: 'RUNNING' },
    ]);
    expect(await until(cloud.starts, ({ length }) => length > 0)).toMatchObject([{ before: 'prepared' }]);
    const log = path.join(cloud.stateDir, 'logs', 'tasks', `${taskArn.split('/').at(-1)}.log`);
    expect(readFileSync(log, 'utf8')).toBe('hello from the container\n');
  });

  test('never starts if the task is stopped before that', async () => {
    const { cloud, taskArn, reaches } = await launch();
    await cloud.call('StopTask', { task: taskArn });
    await reaches('STOPPED');
    expect(cloud.starts()).toEqual([]);
  });

  test.each([
    [{ Essential: true }, 'COMPLETE', /first must be a container of this task that is not essential/],
    [{ Name: 'other' }, 'COMPLETE', /first must be a container of this task/],
    [{}, 'HEALTHY', /supports only COMPLETE/],
  ])('is refused with %j and the condition %s', async (first, condition, message) => {
    await expect(withFirst(first, condition)).rejects.toThrow(message);
  });
});

describe('a health check', () => {
  /** The status after each of the results. */
  async function statuses(results: readonly boolean[], startPeriod: number): Promise<HealthStatus[]> {
    const seen: HealthStatus[] = [];
    let status: HealthStatus = 'UNKNOWN';
    const { promise: exited, resolve: exit } = Promise.withResolvers<{ exitCode: number }>();
    const exec = async () => {
      const result = results[seen.push(status) - 1];
      if (result === undefined) exit({ exitCode: 0 });
      return result ?? false;
    };
    const check = { command: ['CMD', 'true'], interval: 0, timeout: 2, retries: 2, startPeriod };
    await watchHealth(check, { exec, exited }, (next) => {
      status = next;
    });
    return seen.slice(1);
  }

  test('fails after its number of retries in a row, and recovers with one success', async () => {
    expect(await statuses([false, true, false, false, true], 0)).toEqual([
      'UNKNOWN',
      'HEALTHY',
      'HEALTHY',
      'UNHEALTHY',
      'HEALTHY',
    ]);
  });

  test('ignores failures in the start period until it has passed once', async () => {
    expect(await statuses([false, false, true, false, false], 300)).toEqual([
      'UNKNOWN',
      'UNKNOWN',
      'HEALTHY',
      'HEALTHY',
      'UNHEALTHY',
    ]);
  });

  test.each<[HealthStatus[], HealthStatus]>([
    [[], 'UNKNOWN'],
    [['HEALTHY', 'UNKNOWN'], 'UNKNOWN'],
    [['HEALTHY', 'HEALTHY'], 'HEALTHY'],
    [['UNKNOWN', 'UNHEALTHY'], 'UNHEALTHY'],
  ])('of containers that are %j makes the task %s', (containers, expected) => {
    expect(taskHealth(containers.map((healthStatus) => ({ healthStatus })))).toBe(expected);
  });
});
