/** Decides which jobs a CI run has time for: docs/development/testing.md#what-ci-runs. */
import { fnv1a } from '../../contracts/lib/fnv1a.ts';
import { featuresOf, mainJobs } from './features.ts';
import type { Job } from './jobs.ts';

/** The most that .ci/run may take, including its setup. */
export const budgetSeconds = 40 * 60;

/** A job begins only if it would end within the budget even if it took this much longer than expected. */
const margin = { factor: 1.25, seconds: 60 };

/** The job of every run. */
export const journey = 'journey';

/** In the order of their precedence. */
export const reasons = ['every run', 'main test of the change', 'covers the change', 'its turn'] as const;

export interface Candidate extends Job {
  readonly reason: (typeof reasons)[number];
}

export interface Situation {
  /** The number of changed lines of each changed file. */
  readonly change: ReadonlyMap<string, number>;
  /** When each job last passed on this machine, in ms since the epoch. */
  readonly passedAt: Readonly<Record<string, number>>;
  /** Orders the jobs that have never passed, so that new machines do not all choose the same ones. */
  readonly commit: string;
}

/** All jobs, the most urgent first. */
export function inOrder(jobs: readonly Job[], { change, passedAt, commit }: Situation): Candidate[] {
  const files = [...change].map(([file, lines]) => ({ file, lines, features: featuresOf(file) }));
  const touched = new Set(files.flatMap(({ features }) => features));
  const ranked = jobs.map((job) => {
    const mainLines = files
      .filter(({ file, features }) => isMainTest(job, file, features))
      .reduce((sum, { lines }) => sum + lines, 0);
    const applies = [
      job.name === journey,
      mainLines > 0,
      job.features.some((each) => touched.has(each)),
      true,
    ];
    return { job, mainLines, rank: applies.indexOf(true), waitsSince: passedAt[job.name] ?? 0 };
  });
  const lot = ({ name }: Job) => fnv1a(`${name} ${commit}`);
  return ranked
    .sort(
      (a, b) =>
        a.rank - b.rank ||
        b.mainLines - a.mainLines ||
        a.waitsSince - b.waitsSince ||
        lot(a.job) - lot(b.job),
    )
    .map(({ job, rank }) => ({ ...job, reason: reasons[rank]! }));
}

const isMainTest = ({ name, paths }: Job, file: string, features: readonly string[]): boolean =>
  paths.some((path) => file.startsWith(path)) || features.some((each) => mainJobs[each]!.includes(name));

/**
 * Runs each candidate that fits into the time that is left when its turn comes. On a machine that is slower than the
 * recorded durations, it expects the later jobs to be slower too.
 * @param run returns the seconds that the job took
 * @returns the candidates that were left out
 */
export async function runWithin(
  seconds: number,
  candidates: readonly Candidate[],
  run: (job: Candidate) => Promise<number>,
): Promise<Candidate[]> {
  const leftOut: Candidate[] = [];
  let taken = 0;
  let recorded = 0;
  for (const job of candidates) {
    const slowdown = taken > recorded ? taken / recorded : 1;
    const fits = taken + job.seconds * slowdown * margin.factor + margin.seconds <= seconds;
    if (fits || job.reason === 'every run') {
      taken += await run(job);
      recorded += job.seconds;
    } else leftOut.push(job);
  }
  return leftOut;
}
