import { readdir, readFile } from 'node:fs/promises';
import type { Log } from '../../../contracts/lib/log.ts';
import type { Timing } from '../../../contracts/lib/timing.ts';
import { isRunning } from '../lib/processes.ts';

const goneWithinMs = 5_000;

/**
 * Kills every etcd and etcdutl that a killed nanny has left running with its data in or below `directory`. They would
 * hold the ports and keep writing to the files. Reads /proc, so it does nothing on systems without it.
 *
 * @param adoptedPid an etcd that is to keep running
 */
export async function endOrphan(
  directory: string,
  log: Log,
  timing: Timing,
  adoptedPid?: number,
): Promise<void> {
  for (const pid of await pidsOn(directory)) {
    if (pid === adoptedPid) continue;
    log.warn('A process of an earlier nanny is still using this disk: killing it', { pid });
    kill(pid);
    const deadline = timing.now().getTime() + goneWithinMs;
    while (isRunning(pid) && timing.now().getTime() < deadline) await timing.sleep(20);
  }
}

async function pidsOn(directory: string): Promise<number[]> {
  const entries = await readdir('/proc').catch(() => []);
  const pids = entries.filter((name) => /^\d+$/.test(name)).map(Number);
  const ours = await Promise.all(
    pids.map(async (pid) => {
      const line = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '');
      const [program = '', ...rest] = line.split('\0');
      return (
        /\/etcd(utl)?$/.test(program) &&
        rest.some((word) => `${word}/`.startsWith(`--data-dir=${directory}/`))
      );
    }),
  );
  return pids.filter((_, index) => ours[index]);
}

function kill(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL');
  } catch {
    // It has already exited.
  }
}
