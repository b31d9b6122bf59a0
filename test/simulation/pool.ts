import { Worker } from 'node:worker_threads';
import type { Script } from './script.ts';
import type { Summary } from './summary.ts';

/** A history and its number: its seed, or its case of the enumeration. */
export interface Job {
  readonly number: number;
  readonly script: Script;
}

export interface Batch {
  readonly jobAt: (position: number) => Job;
  readonly count: number;
  readonly workers: number;
  /** No history is begun after this many ms. */
  readonly limitMs: number;
  /** The batch stops after this many failures. */
  readonly failures: number;
  readonly isFailed: (summary: Summary) => boolean;
}

/**
 * Runs the histories of a batch on all workers. Jobs are given out in order, so those that were run have no
 * gaps. The batch ends with the last failure that is wanted, whichever worker finishes first. Only the time limit can
 * make the result depend on the machine.
 * @returns in the order of the jobs
 */
export async function runBatch(
  batch: Batch,
  told: (summary: Summary, done: number) => void,
): Promise<Summary[]> {
  const { jobAt, count, workers, limitMs, failures, isFailed } = batch;
  const started = performance.now();
  const summaries: Summary[] = [];
  let [given, done, failed] = [0, 0, 0];
  const next = (): number | undefined => {
    if (given >= count || failed >= failures || performance.now() - started >= limitMs) return undefined;
    given += 1;
    return given - 1;
  };
  const serve = (): Promise<void> =>
    new Promise((resolve, reject) => {
      // Most objects of a history are short-lived: a larger young generation saves a good part of the garbage
      // collection.
      const worker = new Worker(new URL('./worker.ts', import.meta.url), {
        resourceLimits: { maxYoungGenerationSizeMb: 64 },
      });
      let position: number | undefined;
      const give = (): void => {
        position = next();
        if (position === undefined) worker.terminate().then(() => resolve(), reject);
        else worker.postMessage(jobAt(position));
      };
      worker.on('message', (summary: Summary) => {
        summaries[position!] = summary;
        if (isFailed(summary)) failed += 1;
        told(summary, ++done);
        give();
      });
      worker.on('error', reject);
      give();
    });
  await Promise.all(Array.from({ length: Math.min(workers, count) }, serve));
  let seen = 0;
  const last = summaries.findIndex((summary) => isFailed(summary) && ++seen === failures);
  return last < 0 ? summaries : summaries.slice(0, last + 1);
}
