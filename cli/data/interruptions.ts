import type { DataAnswer } from '../../client/api/documents.ts';
import type { Interruption } from '../../client/text/data/documents.ts';
import { type Backup, beginningOf } from '../../contracts/api/backups/backup.ts';

/** The incarnation and revision of the same tenant that an incarnation continued from, if that was recorded. */
export function originOf(backups: readonly Backup[], incarnation: number): Backup['madeOf'] {
  const { madeOf, tenantId } = beginningOf(backups, incarnation) ?? {};
  return madeOf?.tenantId === tenantId && madeOf?.bucket === undefined ? madeOf : undefined;
}

/** The starts of the incarnations after `after`, up to `upTo`, oldest first. */
export function restoresBetween(backups: readonly Backup[], after: number, upTo: number): Interruption[] {
  const firsts = new Map<number, Backup>();
  for (const backup of backups.toSorted((a, b) => a.contentAt.localeCompare(b.contentAt))) {
    const { incarnation } = backup;
    if (incarnation > after && incarnation <= upTo && !firsts.has(incarnation))
      firsts.set(incarnation, backup);
  }
  return [...firsts.values()].map(({ incarnation, contentAt: at, revision }) => ({
    kind: 'restore',
    at,
    revision,
    fromRevision: originOf(backups, incarnation)?.revision ?? null,
  }));
}

/** The gaps and restores between the two points of a grant. */
export function interruptionsBetween({ points, gaps, backups }: DataAnswer): Interruption[] {
  const [from, to] = [points[0]!.pin, points[1]!.pin];
  return [
    ...restoresBetween(backups, from.incarnation, to.incarnation),
    ...gaps
      .filter(
        ({ afterRevision }) => afterRevision >= from.expectedRevision && afterRevision < to.expectedRevision,
      )
      .map((gap) => ({ kind: 'gap' as const, ...gap })),
  ];
}

export const outageWarnings = ({ unconfirmedAfter }: DataAnswer): string[] =>
  unconfirmedAfter
    ? [`The cluster is not answering. Writes that it accepted after ${unconfirmedAfter} may not be included.`]
    : [];

/** The periods whose changes a history lacks. It does have those of an `untimed` gap. */
export const missingPeriods = (interruptions: readonly Interruption[]) =>
  interruptions.flatMap((each) => (each.kind === 'gap' && each.cause !== 'untimed' ? each : []));

export const suspectWarning = (problem: string): string => `A backup that was read is suspect: ${problem}`;
