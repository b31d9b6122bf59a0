// @module-tag exhaustive

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { cgroupLimiter } from '../../../../local/processes/cgroup-limiter.ts';
import { ownCgroup } from '../../../../local/processes/own-cgroups.ts';
import { cpuMsOf } from '../../../../local/processes/process-table.ts';
import { samplingLimiter } from '../../../../local/processes/sampling-limiter.ts';
import { createProcessRuntime } from '../../../../local/services/ecs/process-runtime.ts';
import { isAlive, removeFolder, runInput, startHarness, temporaryFolder, until } from './harness.ts';

const hog =
  'const kept = []; setInterval(() => kept.length < 25 && kept.push(Buffer.alloc(16 << 20, 1)), 10);';
const programs = {
  hog,
  /** Exits when its child has exited. */
  parent: `require('child_process').spawn(process.execPath, ['-e', ${JSON.stringify(hog)}]).on('exit', () => process.exit(3));`,
  modest: 'const kept = Buffer.alloc(16 << 20, 1); setTimeout(() => process.exit(kept[0] - 1), 600);',
  busy: 'for (;;);',
};

async function start(program, options, cpuUnits = 1024) {
  const directory = temporaryFolder();
  const runtime = createProcessRuntime({
    images: { app: { command: [process.execPath, '-e', programs[program]] } },
    ...options,
  });
  await runtime.open();
  const container = await runtime.start({
    ...{
      name: 'app',
      image: 'app',
      environment: {},
      mounts: [],
      directory,
      marker: 'm',
      cpuUnits,
      memoryMiB: 128,
    },
    logFile: path.join(directory, 'log'),
    network: { ip: '127.74.0.4' },
  });
  onTestFinished(async () => {
    await container.stop(0);
    await runtime.close();
    removeFolder(directory);
  });
  return container;
}

const cgroups = cgroupLimiter(['memory', 'cpu']);

describe.for([
  ['sampling', samplingLimiter()],
  // Only where this user may create cgroups.
  ...(cgroups ? [['cgroups', cgroups]] : []),
])('limits enforced by %s', ([, limiter]) => {
  test('a container that exceeds its memory is killed', async () => {
    const { exited } = await start('hog', { limiter });
    expect(await exited).toEqual({ exitCode: 137, outOfMemory: true });
  });

  test('only the largest process is killed, and the container reports it whatever its exit code is', async () => {
    const { exited } = await start('parent', { limiter });
    expect(await exited).toEqual({ exitCode: 3, outOfMemory: true });
  });

  test('a container within its limit is left alone', async () => {
    const { exited } = await start('modest', { limiter });
    expect(await exited).toEqual({ exitCode: 0, outOfMemory: false });
  });

  // An upper bound on processor time, which a busy machine can only help to meet.
  test('a busy container gets no more than its share of a CPU', async () => {
    const begin = performance.now();
    const { identity } = await start('busy', { limiter, limits: 'memory-and-cpu' }, 128);
    const usedMs = await until(
      () => cpuMsOf(identity.pid),
      (ms) => ms >= 300,
      25_000,
    );
    expect(usedMs / (performance.now() - begin)).toBeLessThan(0.2);
  });
});

test('CPU throttling by signals does not resume a container that was paused', async () => {
  const options = { limiter: samplingLimiter(), limits: 'memory-and-cpu' };
  const [paused, running] = [await start('busy', options, 256), await start('busy', options, 256)];
  const isStopped = () => /\) T /.test(readFileSync(`/proc/${paused.identity.pid}/stat`, 'utf8'));
  await until(isStopped, Boolean);
  paused.signal('SIGSTOP', 'all');
  const [pausedAt, runningAt] = [paused, running].map(({ identity }) => cpuMsOf(identity.pid));
  await until(
    () => cpuMsOf(running.identity.pid),
    (ms) => ms > runningAt + 200,
    25_000,
  );
  expect(cpuMsOf(paused.identity.pid) - pausedAt).toBeLessThanOrEqual(30);
  expect(isStopped()).toBe(true);
});

test('without limits a container can exceed its size', async () => {
  const { identity } = await start('hog', { limits: 'none' });
  const residentMiB = () =>
    Number(/VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${identity.pid}/status`, 'utf8'))[1]) / 1024;
  await until(residentMiB, (mib) => mib > 390);
  expect(isAlive(identity.pid)).toBe(true);
});

test.runIf(cgroups)(
  'the cgroup of a container is a child of our own, and is removed when the container ends',
  async () => {
    const container = await start('busy', { limiter: cgroups });
    const cgroupOf = (pid) =>
      ownCgroup(
        'memory',
        ...['cgroup', 'mountinfo'].map((name) => readFileSync(`/proc/${pid}/${name}`, 'utf8')),
      ).directory;
    const directory = cgroupOf(container.identity.pid);
    expect(path.dirname(directory)).toBe(cgroupOf('self'));
    await container.stop(0);
    expect(existsSync(directory)).toBe(false);
  },
);

test.runIf(cgroups)('processes that a container starts at once are in its cgroup too', async () => {
  const images = { app: { command: ['/bin/sh', '-c', 'sleep 60 & sleep 60 & wait'] } };
  for (let attempt = 0; attempt < 5; attempt += 1) {
    const container = await start('busy', { limiter: cgroups, images });
    const pids = await until(container.processes, (all) => all.length === 3);
    for (const pid of pids) expect(readFileSync(`/proc/${pid}/cgroup`, 'utf8')).toContain('/etcd-nanny-');
  }
});

test('ECS enforces the memory limit by default, and reports the kill with exit code 137 and its reason', async () => {
  const harness = await startHarness({ container: { Memory: 128 } });
  onTestFinished(() => harness.close().then(() => removeFolder(harness.stateDir)));
  writeFileSync(path.join(harness.stateDir, 'app.mjs'), hog);
  const { tasks } = await harness.call('RunTask', runInput('', { count: 1 }));
  const task = await until(
    () => harness.task(tasks[0].taskArn),
    ({ lastStatus }) => lastStatus === 'STOPPED',
  );
  expect(task).toMatchObject({
    stopCode: 'EssentialContainerExited',
    containers: [{ exitCode: 137, reason: 'OutOfMemoryError: Container killed due to memory usage' }],
  });
});

describe('the cgroup of a process', () => {
  const unified = '30 24 0:26 / /sys/fs/cgroup rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate';
  const legacy = (root) => `35 30 0:31 ${root} /sys/fs/cgroup/cpu,cpuacct rw - cgroup cgroup rw,cpu,cpuacct`;

  test.for([
    [
      'version 2',
      '0::/user.slice/a.scope\n',
      unified,
      { version: 2, directory: '/sys/fs/cgroup/user.slice/a.scope' },
    ],
    [
      'both versions',
      '2:cpu,cpuacct:/a\n0::/b\n',
      `${unified}\n${legacy('/')}`,
      { version: 1, directory: '/sys/fs/cgroup/cpu,cpuacct/a' },
    ],
    [
      'a mounted subtree',
      '2:cpu,cpuacct:/docker/x\n',
      legacy('/docker/x'),
      { version: 1, directory: '/sys/fs/cgroup/cpu,cpuacct' },
    ],
    ['a subtree that it is not in', '2:cpu,cpuacct:/a\n', legacy('/docker/x'), undefined],
    ['no mount', '0::/\n', '', undefined],
  ])('with %s', ([, membership, mountinfo, expected]) => {
    expect(ownCgroup('cpu', membership, mountinfo)).toEqual(expected);
  });
});
