import type { Summary } from './summary.ts';

/** A problem without its time, names and numbers: equal for all histories that fail in the same way. */
export const kindOf = (problem: string): string =>
  problem
    .split('\n')[0]!
    .replace(/^\d\d:\d\d:\d\d /, '')
    .replace(/\b(vol-)?m[a-z]*\d[0-9a-z]*(,(vol-)?m[0-9a-z]+)*\b/g, 'M')
    .replace(/(?<!within )\b\d+(,\d+)*\b/g, 'N');

/** The numbers of the failed histories by the kind of their first problem, the most frequent kind first. */
export function failuresByKind(
  summaries: readonly Pick<Summary, 'number' | 'problems'>[],
): [kind: string, numbers: number[]][] {
  const failed = summaries.filter(({ problems }) => problems.length > 0);
  return [...Map.groupBy(failed, ({ problems }) => kindOf(problems[0]!))]
    .map(([kind, group]): [string, number[]] => [kind, group.map(({ number }) => number)])
    .sort(([, a], [, b]) => b.length - a.length);
}
