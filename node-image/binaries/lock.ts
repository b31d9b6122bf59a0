import { mkdir, open, readFile, rename, rm, stat, utimes } from 'node:fs/promises';
import { hostname } from 'node:os';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isRunning } from '../src/lib/processes.ts';

/**
 * A process that holds a lock touches the file this often. If a lock has not been touched for six times as long, its
 * process is dead.
 */
const beatMs = 5_000;
const staleMs = 6 * beatMs;

/**
 * Runs `work` while holding the lock file. After a holder has died or stalled, two processes may hold it at once, so
 * it suits only work that can be repeated. `signal` ends the wait for the lock.
 */
export async function withLock<T>(
  path: string,
  onWait: (holder: string) => void,
  work: () => Promise<T>,
  signal?: AbortSignal,
): Promise<T> {
  await acquire(path, onWait, signal);
  const beat = setInterval(() => {
    const now = new Date();
    utimes(path, now, now).catch(() => {});
  }, beatMs);
  beat.unref();
  try {
    return await work();
  } finally {
    clearInterval(beat);
    await rm(path, { force: true });
  }
}

async function acquire(path: string, onWait: (holder: string) => void, signal?: AbortSignal): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  let told = false;
  for (;;) {
    signal?.throwIfAborted();
    try {
      const file = await open(path, 'wx');
      await file.writeFile(`${process.pid} ${hostname()}\n`);
      await file.close();
      return;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    }
    if (await isStale(path)) {
      // If two processes see the same dead lock, the slower one may move the other's fresh lock away. Then both do the
      // work.
      const aside = `${path}.${process.pid}.stale`;
      await rename(path, aside).catch(() => {});
      await rm(aside, { force: true });
      continue;
    }
    if (!told) onWait(await holderOf(path));
    told = true;
    await sleep(200);
  }
}

async function isStale(path: string): Promise<boolean> {
  const found = await stat(path).catch(() => undefined);
  if (found === undefined) return false;
  if (Date.now() - found.mtimeMs > staleMs) return true;
  const [pid, host] = (await holderOf(path)).split(' ');
  return host === hostname() && Number(pid) > 0 && !isRunning(Number(pid));
}

async function holderOf(path: string): Promise<string> {
  return (await readFile(path, 'utf8').catch(() => '')).trim();
}
