import type { StreamGap } from '../../contracts/wire/stream-gap.ts';

const causes: Readonly<Record<StreamGap['cause'], string>> = {
  missing: 'are not in S3',
  damaged: 'are in a damaged delta',
  untimed: 'have no exact times, but can be restored by revision',
};

export const describeGap = (
  { cause, afterRevision, since, until }: StreamGap,
  clock: (at: string) => string,
): string =>
  `${clock(since)} to ${clock(until)}: the changes after revision ${afterRevision} ${causes[cause]}`;
