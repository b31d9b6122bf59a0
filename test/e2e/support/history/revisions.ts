import { describeEntry, type HistoryEntry } from './history.ts';

/**
 * Checks of the revisions in etcd's answers. Each write gets a revision of its own, and an operation that happens later
 * has a higher one (etcd.io/docs/v3.5/learning/api_guarantees, "Revision"). A recovery skips revisions, which is allowed.
 * Each function returns one line for each violation.
 */

type Answered = HistoryEntry & { readonly revision: number };

const answeredIn = (history: readonly HistoryEntry[]): Answered[] =>
  history.filter((entry): entry is Answered => entry.revision !== undefined);

const isWrite = ({ operation }: HistoryEntry): boolean =>
  operation.type === 'put' || (operation.type === 'cas' && operation.swapped === true);

const describe = (entry: HistoryEntry): string => `${entry.key} ${describeEntry(entry)}`;

/** @param otherWrites the key and revision of each acknowledged write that is not in the history */
export function reusedRevisions(
  history: readonly HistoryEntry[],
  otherWrites: readonly { readonly key: string; readonly revision: number }[],
): string[] {
  const writes: { key: string; revision: number; entry?: HistoryEntry }[] = [
    ...answeredIn(history)
      .filter(isWrite)
      .map((entry) => ({ key: entry.key, revision: entry.revision, entry })),
    ...otherWrites,
  ];
  return [...Map.groupBy(writes, ({ revision }) => revision)]
    .filter(([, same]) => same.length > 1)
    .map(([revision, same]) => {
      const names = same.map(({ key, entry }) => (entry ? describe(entry) : key));
      return `revision ${revision} was given to ${names.join(' and to ')}`;
    });
}

/**
 * Finds operations whose revision is below that of an operation that had already ended, on any key, and writes whose
 * revision is not above it. This detects a stale member even if the key that it was asked for has not changed.
 */
export function revisionsOutOfOrder(history: readonly HistoryEntry[]): string[] {
  const answered = answeredIn(history);
  const byEnd = answered.toSorted((a, b) => a.returnedAt - b.returnedAt);
  const violations: string[] = [];
  let ended = 0;
  let highest: Answered | undefined;
  for (const entry of answered.toSorted((a, b) => a.invokedAt - b.invokedAt)) {
    for (; byEnd[ended]!.returnedAt < entry.invokedAt; ended += 1)
      if (highest === undefined || byEnd[ended]!.revision > highest.revision) highest = byEnd[ended];
    if (highest !== undefined && entry.revision < highest.revision + Number(isWrite(entry)))
      violations.push(
        `${describe(entry)} at revision ${entry.revision}, after ${describe(highest)} at revision ${highest.revision}`,
      );
  }
  return violations;
}
