/** Separates the errors in the `message` of a file in vitest's report (json-reporter.ts). */
export const errorSeparator = '\n---\n';

/** One run of one suite. */
export interface Attempt {
  readonly passed: number;
  readonly skipped: number;
  /** Failed tests, and other reasons why the run failed. Empty if it passed. */
  readonly failures: readonly string[];
  readonly seconds: number;
  /** Processor time of the suite's processes, without those that outlived their parent. */
  readonly cpuSeconds: number;
  /** Set only if the failures are known to be no verdict on the product (retry.ts). */
  readonly mayRepeat?: boolean;
}

export interface SuiteResult {
  readonly name: string;
  /** One attempt, two after a retry, or none if the suite could not run. */
  readonly attempts: readonly Attempt[];
  readonly obstacle?: string;
  /** Set if `--resume` kept the result of an earlier run: the commit that was tested. */
  readonly keptFrom?: string;
}

export type Verdict = 'passed' | 'FLAKY' | 'FAILED' | 'not run';

export function verdictOf({ attempts }: SuiteResult): Verdict {
  const last = attempts.at(-1);
  if (last === undefined) return 'not run';
  if (last.failures.length > 0) return 'FAILED';
  return attempts.length > 1 ? 'FLAKY' : 'passed';
}

/** A retry repeats the whole suite, because its tests share one cluster and build on each other. */
export async function attemptsOf(run: () => Promise<Attempt>, retry: boolean): Promise<Attempt[]> {
  const first = await run();
  return retry && first.failures.length > 0 && first.mayRepeat === true ? [first, await run()] : [first];
}

export const clock = (seconds: number): string => {
  const whole = Math.round(seconds);
  return `${Math.floor(whole / 60)}:${String(whole % 60).padStart(2, '0')}`;
};

const secondsOf = ({ attempts }: SuiteResult): number =>
  attempts.reduce((sum, { seconds }) => sum + seconds, 0);

/** The elapsed time, the processor time, and the part of the elapsed time that the cores did not need for this suite. */
function timesOf(result: SuiteResult, cores: number): string[] {
  const cpu = result.attempts.reduce((sum, { cpuSeconds }) => sum + cpuSeconds, 0);
  return [secondsOf(result), cpu, Math.max(0, secondsOf(result) - cpu / cores)].map(clock);
}

/** The table that ends a run, followed by each failure. */
export function report(results: readonly SuiteResult[], wallSeconds: number, cores: number): string {
  const width = Math.max(5, ...results.map(({ name }) => name.length));
  const row = (name: string, verdict: string, tests: string, times: string[], note = '') =>
    `${name.padEnd(width)}  ${verdict.padEnd(7)}  ${tests.padStart(5)}  ${times.map((time) => time.padStart(7)).join(' ')}  ${note}`.trimEnd();
  const rows = results.map((result) => {
    const { name, attempts, obstacle, keptFrom } = result;
    const last = attempts.at(-1);
    if (last === undefined) return row(name, verdictOf(result), '-', ['-', '-', '-'], obstacle);
    const notes = [last.skipped > 0 && `${last.skipped} skipped`, keptFrom && `earlier run, at ${keptFrom}`];
    return row(
      name,
      verdictOf(result),
      String(last.passed),
      timesOf(result, cores),
      notes.filter(Boolean).join('; '),
    );
  });
  const counts = [...Map.groupBy(results, verdictOf)].map(([verdict, of]) => `${verdict}: ${of.length}`);
  const total = results.reduce((sum, result) => sum + secondsOf(result), 0);
  const failures = results.flatMap((result) =>
    [...new Set(result.attempts.flatMap((attempt) => attempt.failures))].map(
      (failure) => `${verdictOf(result)} ${result.name}: ${failure}`,
    ),
  );
  return [
    row('SUITE', 'RESULT', 'TESTS', ['TIME', 'CPU', 'WAITING']),
    ...rows,
    '',
    `Suites ${counts.join(', ')}. Their times add up to ${clock(total)}; this run took ${clock(wallSeconds)}.`,
    ...failures,
    ...(results.some((result) => verdictOf(result) === 'FLAKY')
      ? ['A flaky test passed only when it was repeated. That is a bug in the test or in the product.']
      : []),
  ].join('\n');
}
