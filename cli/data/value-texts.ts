import { describeBytes, plural } from '../../lambdas/lib/amounts.ts';
import { usageText } from '../../lambdas/text/usage.ts';
import type { TopDocument, ValueDiff } from './documents.ts';

/** The line above a diff, in the CLI and in the console. Empty if there is nothing to say. */
export const diffCaption = ({ managers, note }: ValueDiff): string =>
  [managers.length > 0 && `Changed by ${managers.join(', ')}.`, note].filter(Boolean).join(' ');

/** The figures of `top` that are about the whole tenant. */
export function totalsText({ database, leases, watchers }: TopDocument): string | undefined {
  const counts = [
    leases !== null && plural(leases, 'lease'),
    watchers !== null && plural(watchers, 'watcher'),
  ].filter(Boolean);
  const sentences = [
    database &&
      `The database file has ${usageText(database)}, of which ${describeBytes(database.inUseBytes)} are in use.`,
    counts.length > 0 && `The cluster has ${counts.join(' and ')}.`,
  ];
  return sentences.filter(Boolean).join(' ') || undefined;
}
