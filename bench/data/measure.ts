import { readFileSync } from 'node:fs';
import { inspect, pidsNow } from '../../test/e2e/support/cloud/processes.ts';

/** Wall-clock time and peak resident memory of a process tree. The peak is the largest sum in one sample. */
export interface Usage {
  readonly seconds: number;
  readonly totalBytes: number;
}

const sampleMs = 25;

/** Measures a process and its descendants from the call of `start` until `ended` settles. */
export async function measure<T>(
  start: () => { pid: number | undefined; ended: Promise<T> },
): Promise<{ usage: Usage; result: T }> {
  const seen = new Set(pidsNow());
  const startedAt = performance.now();
  const { pid: root, ended } = start();
  const tree = new Set(root === undefined ? [] : [root]);
  let totalBytes = 0;
  const sampling = setInterval(() => {
    for (const pid of pidsNow().filter((each) => !seen.has(each))) {
      seen.add(pid);
      if (tree.has(inspect(pid)?.parent ?? 0)) tree.add(pid);
    }
    const bytes = [...tree].reduce((sum, pid) => sum + residentBytes(pid), 0);
    totalBytes = Math.max(totalBytes, bytes);
  }, sampleMs);
  const result = await ended.finally(() => clearInterval(sampling));
  return { usage: { seconds: (performance.now() - startedAt) / 1_000, totalBytes }, result };
}

function residentBytes(pid: number): number {
  let status = '';
  try {
    status = readFileSync(`/proc/${pid}/status`, 'utf8');
  } catch {
    // The process has ended.
  }
  return Number(/^VmRSS:\s+(\d+) kB/m.exec(status)?.[1] ?? 0) * 1024;
}
