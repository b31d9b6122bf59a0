import type { HistoryEntry } from '../history/history.ts';
import type { LoadRecord } from './load.ts';

/** The revisions of a cluster that its successor does not have. */
export interface DiscardedRevisions {
  readonly afterRevision: number;
  readonly lastRevision: number;
}

const isDiscarded = (revision: number, { afterRevision, lastRevision }: DiscardedRevisions): boolean =>
  revision > afterRevision && revision <= lastRevision;

/** The numbers of the writes that were acknowledged with one of these revisions. */
export const writesIn = ({ revisions }: LoadRecord, discarded: DiscardedRevisions): number[] =>
  [...revisions].filter(([, revision]) => isDiscarded(revision, discarded)).map(([number]) => number);

/** What remains of a history if everything that was answered with one of these revisions had never happened. */
export const historyWithout = ({ history }: LoadRecord, discarded: DiscardedRevisions): HistoryEntry[] =>
  history.filter(({ revision = 0 }) => !isDiscarded(revision, discarded));
