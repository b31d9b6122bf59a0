import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Confinement, type ContainerLimits, cpuPeriodMs, type Limiter } from './limiter.ts';
import { type Cgroup, type Controller, ownCgroup } from './own-cgroups.ts';

/** Makes the names of cgroups unique among the local clouds of this process. */
let created = 0;
const nextName = (): string => `etcd-nanny-${process.pid}-${++created}`;

/**
 * Puts each container into a child of this process's own cgroup, where the kernel enforces the limits as it does on
 * Fargate. It never changes its own cgroup or one above it. The file names are those of the kernel's
 * Documentation/admin-guide/cgroup-v1/memory.rst, cgroup-v2.rst and scheduler/sched-bwc.rst.
 *
 * @returns undefined if this process cannot create a child with these controllers. That is the case without root and
 *   under most version 2 set-ups, where a cgroup that has processes cannot pass controllers on to its children.
 */
export function cgroupLimiter(controllers: readonly Controller[]): Limiter | undefined {
  try {
    const [membership, mountinfo] = ['cgroup', 'mountinfo'].map((name) =>
      readFileSync(`/proc/self/${name}`, 'utf8'),
    );
    const parents = new Map<Controller, Cgroup>();
    for (const controller of controllers) {
      const parent = ownCgroup(controller, membership!, mountinfo!);
      if (parent === undefined) return undefined;
      parents.set(controller, parent);
    }
    for (const directory of createChildren(parents, { memoryBytes: 2 ** 30, cpus: 1 }).directories)
      rmdirSync(directory);
    return {
      how: `cgroups below ${[...new Set([...parents.values()].map(({ directory }) => directory))].join(' and ')}`,
      confine: (limits) => confine(parents, limits),
      removeLeftovers() {
        for (const { directory } of parents.values()) removeLeftovers(directory);
      },
    };
  } catch {
    return undefined;
  }
}

/** File name, value, and whether a kernel may lack the file. */
type Setting = readonly [file: string, value: string | number, optional?: 'optional'];

function settingsOf(controller: Controller, version: 1 | 2, limits: ContainerLimits): readonly Setting[] {
  const { memoryBytes, cpus } = limits;
  // Fargate tasks have no swap (ECS Developer Guide, "Task definition differences for Fargate": maxSwap).
  if (controller === 'memory')
    return version === 1
      ? [
          ['memory.limit_in_bytes', memoryBytes],
          ['memory.memsw.limit_in_bytes', memoryBytes, 'optional'],
        ]
      : [
          ['memory.max', memoryBytes],
          ['memory.swap.max', 0, 'optional'],
        ];
  if (cpus === undefined) return [];
  const periodUs = cpuPeriodMs * 1000;
  const quotaUs = Math.round(cpus * periodUs);
  return version === 1
    ? [
        ['cpu.cfs_period_us', periodUs],
        ['cpu.cfs_quota_us', quotaUs],
      ]
    : [['cpu.max', `${quotaUs} ${periodUs}`]];
}

/** One child in each hierarchy. Leaves none behind when it throws. */
function createChildren(parents: ReadonlyMap<Controller, Cgroup>, limits: ContainerLimits) {
  const name = nextName();
  const directories = new Set<string>();
  try {
    for (const [controller, parent] of parents) {
      const directory = path.join(parent.directory, name);
      mkdirSync(directory, { recursive: true });
      directories.add(directory);
      for (const [file, value, optional] of settingsOf(controller, parent.version, limits)) {
        const target = path.join(directory, file);
        if (!optional || existsSync(target)) writeFileSync(target, String(value), { flag: 'r+' });
      }
    }
  } catch (error) {
    for (const directory of directories) tryToRemove(directory);
    throw error;
  }
  return { name, directories: [...directories] };
}

function confine(parents: ReadonlyMap<Controller, Cgroup>, limits: ContainerLimits): Confinement {
  const { name, directories } = createChildren(parents, limits);
  const memory = parents.get('memory')!;
  const events = path.join(
    memory.directory,
    name,
    memory.version === 1 ? 'memory.oom_control' : 'memory.events',
  );
  return {
    joinFiles: directories.map((directory) => path.join(directory, 'cgroup.procs')),
    started() {},
    async release() {
      const outOfMemory = existsSync(events) && /^oom_kill [1-9]/m.test(readFileSync(events, 'utf8'));
      // The threads of a killed process leave its cgroup shortly after the process has become a zombie.
      for (const directory of directories)
        for (let tries = 0; !tryToRemove(directory) && tries < 100; tries += 1) await sleep(10);
      return { outOfMemory };
    },
  };
}

/** Removes the empty cgroups of processes that no longer exist. */
function removeLeftovers(parent: string): void {
  for (const name of readdirSync(parent)) {
    const [, owner] = /^etcd-nanny-(\d+)-\d+$/.exec(name) ?? [];
    if (owner !== undefined && !existsSync(`/proc/${owner}`)) tryToRemove(path.join(parent, name));
  }
}

/** The kernel refuses to remove a cgroup that has processes. */
function tryToRemove(directory: string): boolean {
  try {
    rmdirSync(directory);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT';
  }
}
