import { clock } from '../e2e/runner/results.ts';
import { type Candidate, reasons } from './plan.ts';

export interface Outcome {
  readonly job: Candidate;
  readonly result: 'passed' | 'FAILED' | 'planned';
  readonly seconds: number;
}

/** The table of the jobs that ran, followed by those that were left out. */
export function report(outcomes: readonly Outcome[], leftOut: readonly Candidate[]): string {
  const width = Math.max(3, ...outcomes.map(({ job }) => job.name.length));
  const row = (name: string, result: string, time: string, recorded: string, reason: string) =>
    `${name.padEnd(width)}  ${result.padEnd(7)}  ${time.padStart(5)}  ${recorded.padStart(8)}  ${reason}`;
  const omissions = reasons.flatMap((reason) => {
    const jobs = leftOut.filter((job) => job.reason === reason);
    const seconds = jobs.reduce((sum, job) => sum + job.seconds, 0);
    const names = jobs.map(({ name }) => name).join(', ');
    return jobs.length > 0
      ? `\nLeft out for lack of time (${reason}, ${clock(seconds)} in all): ${names}`
      : [];
  });
  return [
    row('JOB', 'RESULT', 'TIME', 'RECORDED', 'REASON'),
    ...outcomes.map(({ job, result, seconds }) =>
      row(job.name, result, clock(seconds), clock(job.seconds), job.reason),
    ),
    ...omissions,
  ].join('\n');
}
