/** `npm run ci`: the part of .ci/run that follows the quick tests. */
import { spawnSync } from 'node:child_process';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { readDurations, recordDurations } from '../e2e/runner/durations.ts';
import { clock } from '../e2e/runner/results.ts';
import { Checkout } from './change.ts';
import { allJobs, durationsFile, fixedPart } from './jobs.ts';
import { readPasses, writePasses } from './passes.ts';
import { budgetSeconds, type Candidate, inOrder, runWithin } from './plan.ts';
import { type Outcome, report } from './report.ts';

const usage = `Usage: npm run ci -- [job ...] [options]

Runs the journey, then the jobs that test the change, and then those that have waited longest, as far
as they fit into CI's ${budgetSeconds / 60} minutes. Jobs that are named run instead, however long they take.

  --base REF           test the change since this commit or branch
  --list               print what would run and what would be left out, and exit
  --record-durations   write the times of the jobs that pass to test/ci/durations.json
  --spent SECONDS      the time that .ci/run has used already`;

function refuse(message: string): never {
  console.error(message);
  process.exit(2);
}

function readArguments() {
  const [flag, text] = [{ type: 'boolean' }, { type: 'string' }] as const;
  const options = { base: text, spent: text, list: flag, help: flag, 'record-durations': flag };
  try {
    return parseArgs({ options, allowPositionals: true });
  } catch (error) {
    return refuse(`${(error as Error).message.split('. ')[0]}.\n${usage}`);
  }
}

const { values, positionals: named } = readArguments();
if (values.help) {
  console.log(usage);
  process.exit(0);
}
const root = join(import.meta.dirname, '../..');
const checkout = new Checkout(root);
const jobs = allJobs();
const names = jobs.map(({ name }) => name);
const unknown = named.find((name) => !names.includes(name));
if (unknown) refuse(`There is no job "${unknown}". Jobs: ${names.join(', ')}.`);
if (values.base && !checkout.commitOf(values.base)) refuse(`This checkout has no commit "${values.base}".`);
const spent = Number(values.spent ?? readDurations(durationsFile)[fixedPart]);
if (!(spent >= 0)) refuse('--spent must be a number of seconds.');

const passesFile = join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), 'etcd-nanny/ci-passes.json');
const passes = readPasses(passesFile);
const base = checkout.baseOf({ given: values.base, passed: passes.commit });
const change = checkout.changeSince(base.commit);
console.log(`${change.size} files differ from ${base.commit.slice(0, 8)}, ${base.why}.`);

const outcomes: Outcome[] = [];
const record = (seconds: Record<string, number>) =>
  values['record-durations'] && !values.list && recordDurations(seconds, durationsFile);

function run(job: Candidate): Outcome {
  console.log(`\n== ${job.name} (${job.reason}, about ${clock(job.seconds)})`);
  const begin = performance.now();
  const env = { ...process.env, AWS_EC2_METADATA_DISABLED: 'true' };
  const { status } = spawnSync(job.command, { cwd: root, env, shell: true, stdio: 'inherit' });
  const seconds = (performance.now() - begin) / 1_000;
  if (status !== 0) return { job, seconds, result: 'FAILED' };
  passes.passedAt[job.name] = Date.now();
  writePasses(passesFile, passes);
  record({ [job.name]: seconds });
  return { job, seconds, result: 'passed' };
}

const isWholeRun = named.length === 0;
const candidates = inOrder(jobs, { change, passedAt: passes.passedAt, commit: checkout.head });
const leftOut = await runWithin(
  isWholeRun ? budgetSeconds - spent : Number.POSITIVE_INFINITY,
  isWholeRun ? candidates : named.map((name) => candidates.find((job) => job.name === name)!),
  async (job) => {
    outcomes.push(values.list ? { job, seconds: job.seconds, result: 'planned' } : run(job));
    return outcomes.at(-1)!.seconds;
  },
);
console.log(`\n${report(outcomes, leftOut)}`);
if (outcomes.some(({ result }) => result === 'FAILED')) process.exit(1);
// Only .ci/run gives --spent, after its checks and quick tests have passed.
if (isWholeRun && values.spent !== undefined && !values.list) {
  if (checkout.isClean) writePasses(passesFile, { ...passes, commit: checkout.head });
  record({ [fixedPart]: spent });
}
