import { readFileSync } from 'node:fs';
import { inspect, pidsNow } from '../../test/e2e/support/cloud/processes.ts';

/** Wall-clock time and peak resident memory of a process tree. Each peak is the largest sum in one sample. */
export interface Usage {
  readonly seconds: number;
  /** Heaps and stacks: the memory that the task has to have. */
  readonly anonymousBytes: number;
  /** Pages of the mapped database and of the programs. The kernel can evict them when memory is short. */
  readonly fileBytes: number;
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
  const peaks = { anonymousBytes: 0, fileBytes: 0, totalBytes: 0 };
  const sampling = setInterval(() => {
    for (const pid of pidsNow().filter((each) => !seen.has(each))) {
      seen.add(pid);
      if (tree.has(inspect(pid)?.parent ?? 0)) tree.add(pid);
    }
    let [anonymous, file] = [0, 0];
    for (const pid of tree) {
      const bytes = memoryOf(pid);
      anonymous += bytes('RssAnon');
      // A file that is mapped from a tmpfs counts as shared memory.
      file += bytes('RssFile') + bytes('RssShmem');
    }
    peaks.anonymousBytes = Math.max(peaks.anonymousBytes, anonymous);
    peaks.fileBytes = Math.max(peaks.fileBytes, file);
    peaks.totalBytes = Math.max(peaks.totalBytes, anonymous + file);
  }, sampleMs);
  const result = await ended.finally(() => clearInterval(sampling));
  return { usage: { seconds: (performance.now() - startedAt) / 1_000, ...peaks }, result };
}

function memoryOf(pid: number): (field: string) => number {
  let status = '';
  try {
    status = readFileSync(`/proc/${pid}/status`, 'utf8');
  } catch {
    // The process has ended.
  }
  return (field) => Number(new RegExp(`^${field}:\\s+(\\d+) kB`, 'm').exec(status)?.[1] ?? 0) * 1024;
}
