import { mkdir, rm } from 'node:fs/promises';
import { constants } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { wildcard } from '../../aws/names.ts';
import { cgroupLimiter } from '../../processes/cgroup-limiter.ts';
import type { Confinement, Limiter, LimitMode } from '../../processes/limiter.ts';
import { identify, isOurGroup, liveMembers } from '../../processes/process-table.ts';
import { samplingLimiter } from '../../processes/sampling-limiter.ts';
import { sendSignal } from '../../processes/signals.ts';
import { type Launched, Launcher } from './launcher.ts';
import type { Launch } from './launcher-process.ts';
import { capLog, defaultMaxLogBytes } from './log-file.ts';
import {
  type ContainerRuntime,
  type ContainerSpec,
  ContainerStartError,
  type ImageCatalog,
  type RunningContainer,
} from './runtime.ts';
import { canSetTaskGids, gidOf } from './task-gid.ts';

export interface ProcessRuntimeOptions {
  readonly images: ImageCatalog;
  /** @default 16 MiB */
  readonly maxLogBytes?: number;
  /** @default memory */
  readonly limits?: LimitMode | undefined;
  /** @default cgroups where this process may create them, otherwise sampling */
  readonly limiter?: Limiter | undefined;
  readonly log?: (message: string, fields: Record<string, unknown>) => void;
}

const minimalPath = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
const logCheckMs = 10_000;

/**
 * A container is a process group of its own, limited to its task's size. It sees this machine's files: instead of a
 * mount namespace, arguments and environment values that start with a mount point are rewritten.
 */
export function createProcessRuntime(options: ProcessRuntimeOptions): ContainerRuntime {
  const maxLogBytes = options.maxLogBytes ?? defaultMaxLogBytes;
  const { limits = 'memory' } = options;
  const limiter = limits === 'none' ? undefined : (options.limiter ?? bestLimiter(limits));
  const launcher = new Launcher();
  const taskGids = canSetTaskGids();
  const confine = ({ memoryMiB, cpuUnits }: ContainerSpec) =>
    limiter?.confine({
      memoryBytes: memoryMiB * 1024 * 1024,
      cpus: limits === 'memory-and-cpu' ? cpuUnits / 1024 : undefined,
    });

  async function start(spec: ContainerSpec): Promise<RunningContainer> {
    const launch = launchOf(spec, findImage(options.images, spec.image));
    // The folder is the container's /dev/shm, a tmpfs that is empty at each start.
    await rm(spec.directory, { recursive: true, force: true });
    await mkdir(spec.directory, { recursive: true });
    const confinement = confine(spec);
    try {
      const launched = await launcher.launch({
        ...launch,
        gid: taskGids ? gidOf(spec.network.ip) : undefined,
        joinFiles: confinement?.joinFiles,
      });
      confinement?.started(launched.pid);
      return supervise(launched, confinement, spec.logFile, maxLogBytes);
    } catch (error) {
      await confinement?.release();
      const message = `${(error as Error).message} (${launch.command})`;
      throw new ContainerStartError('CannotStartContainerError', message);
    }
  }

  return {
    how: {
      cut: 'process freeze (SIGSTOP): connections stay open and silent, as behind a lost network',
      fillDisk: true,
      taskGids,
    },
    async open() {
      launcher.open();
      limiter?.removeLeftovers();
      options.log?.('task limits', { limits, enforcedBy: limiter?.how });
    },
    async close() {
      launcher.close();
      limiter?.removeLeftovers();
    },
    start,
    async reap(identity, spec) {
      if (!isOurGroup(identity, spec.directory, spec.marker)) return false;
      await killGroup(identity.pid);
      return true;
    },
  };
}

const bestLimiter = (limits: LimitMode): Limiter =>
  cgroupLimiter(limits === 'memory-and-cpu' ? ['memory', 'cpu'] : ['memory']) ?? samplingLimiter();

function findImage(images: ImageCatalog, image: string) {
  for (const [pattern, entry] of Object.entries(images)) {
    if (wildcard(pattern, { question: false }).test(image)) return entry;
  }
  throw new ContainerStartError(
    'CannotPullContainerError',
    `pull image manifest has been retried 1 time(s): failed to resolve ref ${image}: ${image}: not found`,
  );
}

function launchOf(spec: ContainerSpec, image: ImageCatalog[string]): Launch {
  const environment = { PATH: minimalPath, HOME: spec.directory, ...image.environment, ...spec.environment };
  // Each container has a /dev/shm of its own.
  const mounts = [...spec.mounts, { containerPath: '/dev/shm', directory: spec.directory }];
  const env = Object.fromEntries(
    Object.entries(environment).map(([name, value]) => [name, toHostPath(value, mounts)]),
  );
  const [program = '', ...words] = [...(spec.entryPoint ?? image.command), ...(spec.command ?? [])];
  // This machine's PATH may have no Node, or another version than the image.
  const command = program === 'node' ? process.execPath : program;
  const args = words.map((word) => toHostPath(word, spec.mounts));
  return { command, args, cwd: spec.directory, env, logFile: spec.logFile };
}

function supervise(
  { pid, exited: ends }: Launched,
  confinement: Confinement | undefined,
  logFile: string,
  maxLogBytes: number,
): RunningContainer {
  let ended = false;
  const logTimer = setInterval(() => capLog(logFile, maxLogBytes), logCheckMs).unref();
  const exited = ends.then(async ({ code, signal }) => {
    clearInterval(logTimer);
    capLog(logFile, maxLogBytes);
    await killGroup(pid);
    ended = true;
    return {
      exitCode: code ?? 128 + constants.signals[signal ?? 'SIGKILL'],
      ...(await confinement?.release()),
    };
  });
  const signal = (name: NodeJS.Signals, target: 'main' | 'all') => {
    if (!ended) sendSignal(target === 'all' ? -pid : pid, name);
  };
  return {
    identity: identify(pid),
    exited,
    signal,
    processes: () => (ended ? [] : liveMembers(pid)),
    async cut() {
      signal('SIGSTOP', 'all');
    },
    async reconnect() {
      signal('SIGCONT', 'all');
    },
    async stop(graceMs) {
      signal('SIGTERM', 'main');
      const timer = setTimeout(() => signal('SIGKILL', 'all'), graceMs);
      await exited;
      clearTimeout(timer);
    },
  };
}

/**
 * Kills the remaining processes of a group and waits (at most 5 s) until it is gone: a restart must find ports and
 * locks free.
 */
async function killGroup(processGroup: number): Promise<void> {
  sendSignal(-processGroup, 'SIGKILL');
  const deadline = Date.now() + 5000;
  while (liveMembers(processGroup).length > 0 && Date.now() < deadline) {
    await sleep(5);
    sendSignal(-processGroup, 'SIGKILL');
  }
}

function toHostPath(value: string, mounts: ContainerSpec['mounts']): string {
  const mount = mounts.find(
    ({ containerPath }) => value === containerPath || value.startsWith(`${containerPath}/`),
  );
  return mount ? mount.directory + value.slice(mount.containerPath.length) : value;
}
