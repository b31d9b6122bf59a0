import { parentPort } from 'node:worker_threads';
import { runHistory } from './history.ts';
import type { Job } from './pool.ts';
import { summaryOf } from './summary.ts';

/** Histories of the jobs that come as messages, one after the other. */
const port = parentPort!;
// Thousands of faults are errors that are not read; a failed history is run again with traces.
Error.stackTraceLimit = 0;
port.on('message', async ({ number, script }: Job) => {
  port.postMessage(await summaryOf(number, await runHistory(script)));
});
