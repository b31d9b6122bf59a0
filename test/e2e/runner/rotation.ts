/** The suites that prove no main job take turns in CI: docs/development/testing.md#rotation. */
import type { Suite } from '../suites.ts';

/** The recorded time of the suites that one CI run adds. */
export const budgetSeconds = 300;

const others = (suites: readonly Suite[]): Suite[] => suites.filter(({ proves }) => proves === undefined);

export const releaseOnly = (suites: readonly Suite[]): Suite[] =>
  others(suites).filter(({ seconds }) => seconds > budgetSeconds);

/** Divides the suites into few shares within the budget: the longest remaining suite goes to the first share with room. */
export function sharesOf(suites: readonly Suite[]): Suite[][] {
  const shares: Suite[][] = [];
  const fitting = others(suites).filter(({ seconds }) => seconds <= budgetSeconds);
  for (const suite of fitting.toSorted((a, b) => b.seconds - a.seconds)) {
    const share = shares.find((each) => secondsOf(each) + suite.seconds <= budgetSeconds);
    if (share) share.push(suite);
    else shares.push([suite]);
  }
  return shares;
}

const secondsOf = (suites: readonly Suite[]): number => suites.reduce((sum, { seconds }) => sum + seconds, 0);

/**
 * The share for a commit, and a line that names it. Consecutive commits get consecutive shares.
 * @param commits the number of commits in its history
 */
export function shareFor(commits: number, suites: readonly Suite[]): { suites: Suite[]; notice: string } {
  const shares = sharesOf(suites);
  const index = commits % shares.length;
  const share = shares[index]!;
  const names = share.map(({ name }) => name).join(', ');
  return {
    suites: share,
    notice: `Commit number ${commits} has share ${index + 1} of ${shares.length}: ${names}.`,
  };
}

/** When a suite runs, for `--list`. */
export function whenOf(suite: Suite, suites: readonly Suite[]): string {
  if (suite.proves) return 'every commit';
  const index = sharesOf(suites).findIndex((share) => share.some(({ name }) => name === suite.name));
  return index < 0 ? 'release only' : `share ${index + 1}`;
}
