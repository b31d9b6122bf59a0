import { describeBytes, plural } from '../../../contracts/api/amounts.ts';
import { usageText } from '../usage.ts';
import type { Interruption, TopDocument, ValueDiff } from './documents.ts';

/** The line above a diff, in the CLI and in the console. Empty if there is nothing to say. */
export const diffCaption = ({ managers, note }: ValueDiff): string =>
  [managers.length > 0 && `Changed by ${managers.join(', ')}.`, note].filter(Boolean).join(' ');

/** An overloaded member leaves many short periods without exact times. Listed one by one, they would bury the result. */
export function interruptionTexts(
  interruptions: readonly Interruption[],
  textOf: (interruption: Interruption) => string,
  clock: (at: string) => string,
): string[] {
  const untimed = interruptions.flatMap((each) =>
    each.kind === 'gap' && each.cause === 'untimed' ? each : [],
  );
  if (untimed.length < 3) return interruptions.map(textOf);
  const times = untimed.flatMap(({ since, until }) => [since, until]).sort();
  return [
    ...interruptions.filter((each) => !untimed.some((other) => other === each)).map(textOf),
    `In ${untimed.length} periods between ${clock(times[0]!)} and ${clock(times.at(-1)!)}, the times of the changes are not exact.`,
  ];
}

/** The figures of `top` that are about the whole tenant. */
export function totalsText(
  { database, leases, watchers }: TopDocument,
  clock: (at: string) => string,
): string | undefined {
  const counts = [
    leases !== null && plural(leases, 'lease'),
    watchers !== null && plural(watchers, 'watcher'),
  ].filter(Boolean);
  const sentences = [
    database &&
      `Database file at ${clock(database.at)}: ${usageText(database)}, with ${describeBytes(database.inUseBytes)} in use.`,
    counts.length > 0 && `The cluster has ${counts.join(' and ')}.`,
  ];
  return sentences.filter(Boolean).join(' ') || undefined;
}
