import { type ContainerLimits, cpuPeriodMs, type Limiter } from './limiter.ts';
import { cpuMsOf, groupsOfLive, privateBytesOf } from './process-table.ts';
import { isSuspended, sendSignal, sendUntracked } from './signals.ts';

const memoryEveryMs = 250;
const cpuEveryMs = 25;

interface Watched {
  readonly limits: ContainerLimits;
  pids: readonly number[];
  outOfMemory: boolean;
  /** Processor time that the container may still use. Its processes are stopped while this is negative. */
  budgetMs: number;
  /** Processor time of each process at the last sample. */
  usedMs: ReadonlyMap<number, number>;
  throttled: readonly number[];
}

/**
 * Enforces limits without cgroups, by reading /proc and sending signals. A container can exceed its memory limit
 * between two samples.
 */
export function samplingLimiter(): Limiter {
  /** By process group. */
  const watched = new Map<number, Watched>();
  let timers: NodeJS.Timeout[] = [];
  let cpuSampledAt = 0;

  function sampleMemory(): void {
    const groups = groupsOfLive();
    for (const [group, container] of watched) {
      container.pids = groups.get(group) ?? [];
      enforceMemory(container);
    }
  }

  function sampleCpu(): void {
    const now = performance.now();
    for (const container of watched.values()) enforceCpu(container, now - cpuSampledAt);
    cpuSampledAt = now;
  }

  return {
    how: 'sampling of /proc, and signals',
    confine(limits) {
      const container: Watched = {
        limits,
        pids: [],
        outOfMemory: false,
        budgetMs: 0,
        usedMs: new Map(),
        throttled: [],
      };
      let group = 0;
      return {
        joinFiles: [],
        started(processGroup) {
          group = processGroup;
          container.pids = [group];
          watched.set(group, container);
          if (timers.length > 0) return;
          timers.push(setInterval(sampleMemory, memoryEveryMs).unref());
          if (limits.cpus !== undefined) timers.push(setInterval(sampleCpu, cpuEveryMs).unref());
          cpuSampledAt = performance.now();
        },
        async release() {
          watched.delete(group);
          if (watched.size === 0) {
            for (const timer of timers) clearInterval(timer);
            timers = [];
          }
          return { outOfMemory: container.outOfMemory };
        },
      };
    },
    removeLeftovers() {},
  };
}

/** Kills the largest process, as the kernel's OOM killer does (mm/oom_kill.c, oom_badness). */
function enforceMemory(container: Watched): void {
  const sizes = container.pids.map((pid) => ({ pid, bytes: privateBytesOf(pid) }));
  if (sizes.reduce((sum, { bytes }) => sum + bytes, 0) <= container.limits.memoryBytes) return;
  container.outOfMemory = true;
  sendSignal(sizes.reduce((a, b) => (b.bytes > a.bytes ? b : a)).pid, 'SIGKILL');
}

/** A token bucket that holds the quota of one period. */
function enforceCpu(container: Watched, elapsedMs: number): void {
  const { cpus } = container.limits;
  if (cpus === undefined) return;
  const usedMs = new Map(container.pids.map((pid) => [pid, cpuMsOf(pid)]));
  const spentMs = [...usedMs].reduce(
    (sum, [pid, ms]) => sum + Math.max(0, ms - (container.usedMs.get(pid) ?? 0)),
    0,
  );
  container.usedMs = usedMs;
  container.budgetMs = Math.min(container.budgetMs + cpus * elapsedMs - spentMs, cpus * cpuPeriodMs);
  if (container.budgetMs < 0) {
    container.throttled = container.pids;
    for (const pid of container.throttled) sendUntracked(pid, 'SIGSTOP');
    return;
  }
  // A process that `nanny chaos` has suspended stays suspended.
  for (const pid of container.throttled) if (!isSuspended(pid)) sendUntracked(pid, 'SIGCONT');
  container.throttled = [];
}
