/** Runs one job of .ci/run, unless the same inputs have passed on this machine: docs/development/testing.md#skipped-jobs. */
import { homedir } from 'node:os';
import { join } from 'node:path';
import { jobs } from './jobs.ts';
import { runUnlessPassed } from './run-job.ts';

const [name = ''] = process.argv.slice(2);
const job = jobs[name];
if (job === undefined) {
  console.error(`Usage: node test/unless-passed/main.ts ${Object.keys(jobs).join('|')}`);
  process.exit(2);
}
// .ci/run ends its background jobs with SIGTERM when a phase fails.
const stop = new AbortController();
process.once('SIGTERM', () => {
  stop.abort();
  process.exit(143);
});
const records = join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), 'etcd-nanny', 'passed', name);
const { passed, passedAt } = await runUnlessPassed(
  join(import.meta.dirname, '../..'),
  job,
  records,
  stop.signal,
);
if (passedAt)
  console.log(`Skipped ${name}: the same inputs passed at ${passedAt}. To run it again, delete ${records}.`);
process.exitCode = passed ? 0 : 1;
