import type { AuthorUsage, Interruption, Selection, State, Usage } from '../../client/text/data/documents.ts';
import { segmentEnds } from '../../client/text/data/segments.ts';
import { acceptSuspectField } from './actions.ts';
import { rate } from './metrics.ts';
import { bytes, clock } from './time.ts';

/** The fields of a selection that are not empty. */
export function selectionOf(selection: Selection): Selection {
  const { prefix, namespace, etcdPrefix, keys, names, exclude, excludePrefixes, by } = selection;
  const fields = Object.entries({ prefix, namespace, etcdPrefix, keys, names, exclude, excludePrefixes, by });
  return Object.fromEntries(fields.filter(([, value]) => value?.length));
}

/** The labels of the inputs that a command on tenant data can refuse. */
export const dataFields = [
  { name: 'prefix', label: 'Key prefix' },
  { name: 'namespace', label: 'Namespace' },
  { name: 'etcdPrefix', label: "API server's etcd prefix" },
  { name: 'by', label: 'Changed by' },
  { name: 'to', label: 'To' },
  { name: 'showSecrets', label: 'With the data of Secrets' },
  { name: 'withDependents', label: 'Also put back the objects that these owned or contained' },
  acceptSuspectField,
  { name: 'keys', label: 'Keys', flag: '--key' },
  { name: 'names', label: 'Objects' },
  { name: 'exclude', label: 'Except' },
  { name: 'excludePrefixes', label: 'Except below', flag: '--exclude-prefix' },
  { name: 'endpoint', label: 'URL of the tunnel' },
];

/** The words of a field that takes several keys or names. A space in a key is typed as `\x20`. */
export const wordsIn = (text: string): string[] => text.split(/\s+/).filter(Boolean);

/** Whether the text of a field stands for the newest state. */
export const isNewest = (text: string): boolean => /^(newest|latest)?$/i.test(text.trim());

/** The path to a prefix, with one entry for each of its segments. */
export function ancestorsOf(prefix: string): { readonly segment: string; readonly prefix: string }[] {
  const ends = [...new Set([...segmentEnds(prefix), prefix.length])].filter((end) => end > 0);
  return ends.map((end, n) => ({
    segment: prefix.slice(ends[n - 1] ?? 0, end),
    prefix: prefix.slice(0, end),
  }));
}

const size = (count: number): string => (count === 0 ? '–' : bytes(count));

/** The columns for the rates of keys and of authors. */
export const rateColumns = {
  Writes: ({ writes, writesPerSecond }) =>
    writes === 0 ? '–' : writesPerSecond < 0.1 ? '<0.1/s' : rate(writesPerSecond),
  Written: ({ writes, bytesPerSecond }) => (writes === 0 ? '–' : `${bytes(bytesPerSecond)}/s`),
} satisfies Record<string, (usage: Omit<AuthorUsage, 'author'>) => string>;

/** The columns of a table of usage, by their titles. */
export const usageColumns = {
  Keys: ({ keys }) => keys.toLocaleString('en'),
  Live: ({ liveBytes }) => size(liveBytes),
  History: ({ historyBytes }) => size(historyBytes),
  ...rateColumns,
  Growth: ({ growthBytes }) =>
    `${growthBytes > 0 ? '+' : growthBytes < 0 ? '−' : ''}${size(Math.abs(growthBytes))}`,
} satisfies Record<string, (usage: Usage) => string>;

export const stateText = ({ revision, at }: State, now: number): string =>
  `revision ${revision} (${clock(at, now)})`;

export function interruptionText(interruption: Interruption, now: number): string {
  if (interruption.kind === 'restore') {
    const origin = interruption.fromRevision === null ? '' : `, from revision ${interruption.fromRevision}`;
    return `The cluster was restored, recovered or woken at ${clock(interruption.at, now)}${origin}.`;
  }
  const { cause, since, until } = interruption;
  const problem = cause === 'untimed' ? 'the times of the changes are not exact' : `changes are ${cause}`;
  return `Gap from ${clock(since, now)} to ${clock(until, now)}: ${problem}.`;
}
