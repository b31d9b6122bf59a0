import { readdirSync, readFileSync } from 'node:fs';

/** CPU seconds, user and system time together. */
export interface Cpu {
  readonly etcd: number;
  readonly nannies: number;
  /** The threads of this process that serve S3. They also serve the other AWS services, which are nearly idle. */
  readonly s3: number;
  /** The other threads of this process: the control plane's functions and V8's helpers. */
  readonly controlPlane: number;
}

export type Pids = Readonly<Record<'etcd' | 'nannies', readonly number[]>>;

/** USER_HZ, which is the same on all architectures that etcd supports. */
const ticksPerSecond = 100;

export function readStat(path: string): { name: string; seconds: number } {
  const stat = readFileSync(`${path}/stat`, 'utf8');
  const end = stat.lastIndexOf(')');
  const [user, system] = stat
    .slice(end + 2)
    .split(' ')
    .slice(11, 13);
  const name = stat.slice(stat.indexOf('(') + 1, end);
  return { name, seconds: (Number(user) + Number(system)) / ticksPerSecond };
}

/** The event loop, and libuv's pool for its file operations. */
function serviceSeconds(): number {
  let seconds = 0;
  for (const thread of readdirSync('/proc/self/task')) {
    try {
      const stat = readStat(`/proc/self/task/${thread}`);
      if (Number(thread) === process.pid || stat.name === 'libuv-worker') seconds += stat.seconds;
    } catch {
      // A function's thread has ended.
    }
  }
  return seconds;
}

function readCpu(pids: Pids): Cpu {
  const sum = (group: keyof Pids): number => {
    try {
      return pids[group].reduce((seconds, pid) => seconds + readStat(`/proc/${pid}`).seconds, 0);
    } catch (cause) {
      throw new Error(`A process of the group ${group} ended during the benchmark.`, { cause });
    }
  };
  const s3 = serviceSeconds();
  const controlPlane = readStat('/proc/self').seconds - s3;
  return {
    etcd: sum('etcd'),
    nannies: sum('nannies'),
    s3,
    controlPlane,
  };
}

/** @returns a function that gives the CPU time used since this call */
export function startCpuClock(pids: Pids): () => Cpu {
  const before = readCpu(pids);
  return () => {
    const used = { ...readCpu(pids) };
    for (const group of Object.keys(used) as (keyof Cpu)[])
      used[group] = Math.max(0, used[group] - before[group]);
    return used;
  };
}
