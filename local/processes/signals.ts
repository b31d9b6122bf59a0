import { liveMembers } from './process-table.ts';

/** Processes that were stopped on purpose. CPU throttling uses the same signals and must not resume them. */
const suspended = new Set<number>();

export const isSuspended = (pid: number): boolean => suspended.has(pid);

/** Does nothing if the process is gone. @param target a pid, or the negated id of a process group */
export function sendSignal(target: number, signal: NodeJS.Signals): void {
  const resumes = suspended.size > 0 && (signal === 'SIGCONT' || signal === 'SIGKILL');
  if (signal === 'SIGSTOP' || resumes) {
    for (const pid of target < 0 ? liveMembers(-target) : [target]) {
      if (resumes) suspended.delete(pid);
      else suspended.add(pid);
    }
  }
  sendUntracked(target, signal);
}

/** Suspends processes while `work` runs. Those that were suspended before stay so. */
export async function whileSuspended(
  processes: () => readonly number[],
  work: () => Promise<void>,
): Promise<void> {
  const stopped = new Set<number>();
  const running = () => processes().filter((pid) => !stopped.has(pid) && !isSuspended(pid));
  try {
    // A process may have started another one in the meantime.
    for (let pids = running(); pids.length > 0; pids = running()) {
      for (const pid of pids) {
        stopped.add(pid);
        sendSignal(pid, 'SIGSTOP');
      }
    }
    await work();
  } finally {
    for (const pid of stopped) sendSignal(pid, 'SIGCONT');
  }
}

/** Like `sendSignal`, without effect on `isSuspended`. */
export function sendUntracked(target: number, signal: NodeJS.Signals): void {
  try {
    process.kill(target, signal);
  } catch (error) {
    // EPERM: on macOS, when only zombies are left.
    if (!['ESRCH', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
  }
}
