import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { type Asked, leastOfCi, readAsked } from './asked.ts';
import { enumerate, shareOf } from './enumeration.ts';
import { runHistory, tellResult } from './history.ts';
import { failuresByKind, outcomesByVolume, rateOfSlower } from './kinds.ts';
import { isOpenSeed } from './open.ts';
import { runBatch } from './pool.ts';
import type { Regression } from './regressions.ts';
import { drawScript } from './scenarios.ts';
import type { Script } from './script.ts';
import { shrink } from './shrink.ts';
import { fingerprintsOf, happenings, isFailed, type Summary } from './summary.ts';

/** Histories that are known by a number: the seeds, or the cases of the enumeration. */
interface Series {
  readonly noun: 'seed' | 'case';
  readonly count: number;
  readonly numberAt: (position: number) => number;
  readonly historyOf: (number: number) => Regression;
  /** The options that replay one of them, before its number. */
  readonly replay: string;
  /** Whether its failure is a known one, which does not fail the run. */
  readonly isOpen: (summary: Summary) => boolean;
}

const asked = readAsked(process.argv.slice(2), Date.now(), availableParallelism());
if ('say' in asked) {
  (asked.code === 0 ? console.log : console.error)(asked.say);
  process.exit(asked.code);
}
process.exitCode = await run(asked);

// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
async function run(options: Asked): Promise<number> {
  const { first, histories, single, file, share, caseNumber, ci } = options;
  if (file !== undefined) return tell((JSON.parse(readFileSync(file, 'utf8')) as Regression).script);
  if (single) return tell(drawScript(first));
  let passed = true;
  if (share !== undefined) {
    const cases = await enumerate();
    if (caseNumber !== undefined) {
      const found = cases[caseNumber];
      console.log(found ? JSON.stringify(found) : `The enumeration has the cases 0 to ${cases.length - 1}.`);
      return found ? tell(found.script) : 2;
    }
    const numbers = shareOf(cases.length, share);
    console.log(
      `The enumeration has ${cases.length} cases. Share ${share.part}/${share.of} has ${numbers.length}.`,
    );
    const series: Series = {
      noun: 'case',
      count: numbers.length,
      numberAt: (position) => numbers[position]!,
      historyOf: (number) => cases[number]!,
      replay: '--enumerate --case',
      isOpen: () => false,
    };
    // CI's share is always run in full.
    const limitMs = ci ? Number.POSITIVE_INFINITY : options.limitMs;
    passed = !(await runSeries(series, { ...options, limitMs, byKind: true })).some(isFailed);
    if (!ci) return passed ? 0 : 1;
  }
  console.log(`Seeds from ${first} on.`);
  const series: Series = {
    noun: 'seed',
    count: histories,
    numberAt: (position) => first + position,
    historyOf: (seed) => ({ story: '', script: drawScript(seed) }),
    replay: '--seed',
    isOpen: (summary) => ci && isOpenSeed(summary),
  };
  const summaries = await runSeries(series, options);
  const isEnough = !ci || summaries.length >= Math.min(histories, leastOfCi);
  if (!isEnough)
    console.error(
      `Only ${summaries.length} histories in the time given; CI takes no fewer than ${leastOfCi}.`,
    );
  passed &&= isEnough && summaries.every((summary) => !isFailed(summary) || series.isOpen(summary));
  return passed ? 0 : 1;
}

async function tell(script: Script): Promise<number> {
  const result = await runHistory(script);
  console.log(await tellResult(result, 500));
  if (result.isSlowerThanTwin) console.log('Clients were slower than in the twin.');
  return isFailed(result) ? 1 : 0;
}

async function runSeries(
  { noun, count, numberAt, historyOf, replay, isOpen }: Series,
  { workers, limitMs, failures, byKind }: Asked,
): Promise<Summary[]> {
  const [started, cpuBefore] = [performance.now(), process.cpuUsage()];
  const seconds = (): number => Math.round((performance.now() - started) / 100) / 10;
  const isNewFailure = (summary: Summary): boolean => isFailed(summary) && !isOpen(summary);
  const jobAt = (position: number) => {
    const number = numberAt(position);
    return { number, script: historyOf(number).script };
  };
  const summaries = await runBatch(
    { jobAt, count, workers, limitMs, failures, isFailed: isNewFailure },
    (summary, done) => {
      if (isNewFailure(summary)) console.error(`${noun} ${summary.number} fails: ${summary.problems[0]}`);
      if (done % 500 === 0) console.error(`${done} histories, ${seconds()} s`);
    },
  );
  const took = seconds();
  const { user, system } = process.cpuUsage(cpuBefore);
  const failed = summaries.filter(isNewFailure).map(({ number }) => number);
  const open = summaries.filter(isOpen).map(({ number }) => number);
  for (const [, [number]] of failuresByKind(summaries)) {
    const { story } = historyOf(number!);
    if (story !== '') console.log(`${noun} ${number} is: ${story}`);
  }
  for (const number of byKind ? [] : failed) {
    const smallest = await shrink(historyOf(number).script);
    console.log(await tellResult(await runHistory(smallest)));
    // In the format of the files in regressions/, where a story has to be added.
    console.log(JSON.stringify({ story: '', script: smallest }));
  }
  const sum = (of: (summary: Summary) => number): number =>
    summaries.reduce((total, summary) => total + of(summary), 0);
  const done = summaries.length;
  const cpuMs = (user + system) / 1_000 / Math.max(1, done);
  console.log(
    `${done} ${noun}s in ${took} s (${cpuMs.toFixed(1)} ms CPU each), ${Math.round(sum(({ virtualSeconds }) => virtualSeconds) / 3_600)} hours of simulated time: ` +
      `${sum(({ looks }) => looks)} reconciles, ${sum(({ writes }) => writes)} acknowledged writes, ${sum(({ incarnations }) => Math.max(0, incarnations - 1))} further incarnations; ` +
      (open.length === 0
        ? ''
        : `${open.length} failed as listed in test/simulation/open (${open.join(', ')}); of the others, `) +
      (failed.length === 0
        ? 'none has failed.'
        : `${failed.length} failed. To replay the first: npm run sim -- ${replay} ${failed[0]}`),
  );
  const line = ([what, times]: readonly [string, number]): string => `${what} ${times}`;
  console.log(`Histories in which each of these happened: ${happenings(summaries).map(line).join(' · ')}.`);
  console.log(`Fingerprints of the steps, for each 100 histories: ${fingerprintsOf(summaries).join(' ')}`);
  console.log([...outcomesByVolume(summaries), rateOfSlower(summaries)].join('\n'));
  return summaries;
}
