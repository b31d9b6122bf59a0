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

/** Begins each complaint about damaged data, as G1 and G2 begin those about the first two guarantees. */
export const doubtCode = 'Doubt';

const hasComplaint = ({ problems }: Pick<Summary, 'problems'>, codes: readonly string[]): boolean =>
  problems.some((problem) => codes.some((code) => kindOf(problem).startsWith(`${code}: `)));

/** The outcome of a run for each type of volume, with all of its failures by kind, as lines of text. */
export function outcomesByVolume(
  summaries: readonly Pick<Summary, 'number' | 'volume' | 'problems'>[],
): string[] {
  const groups = [...Map.groupBy(summaries, ({ volume }) => volume)].sort(([a], [b]) => (a < b ? -1 : 1));
  return groups.flatMap(([volume, group]) => {
    const failed = group.filter(({ problems }) => problems.length > 0);
    const count = (...codes: string[]): number => failed.filter((each) => hasComplaint(each, codes)).length;
    const others = failed.length - count('G1', 'G2', doubtCode);
    return [
      `${volume} volumes, ${group.length} histories: ${count('G1', 'G2')} lose or endanger a write, ` +
        `${count(doubtCode)} serve or keep data in confirmed doubt, ${others} fail otherwise.`,
      ...failuresByKind(failed).map(
        ([kind, numbers]) =>
          `${String(numbers.length).padStart(5)} × ${kind}: ${numbers.slice(0, 10).join(', ')}`,
      ),
    ];
  });
}

/** The share of the histories with a twin in which our reactions have made clients slower. */
export function rateOfSlower(summaries: readonly Pick<Summary, 'number' | 'isSlowerThanTwin'>[]): string {
  const compared = summaries.filter(({ isSlowerThanTwin }) => isSlowerThanTwin !== undefined);
  const slower = compared.filter(({ isSlowerThanTwin }) => isSlowerThanTwin).map(({ number }) => number);
  const percent = ((100 * slower.length) / Math.max(1, compared.length)).toFixed(1);
  const examples = slower.length === 0 ? '' : `: ${slower.slice(0, 10).join(', ')}`;
  return `Clients were slower than in the twin in ${slower.length} of ${compared.length} compared histories (${percent} %)${examples}.`;
}
