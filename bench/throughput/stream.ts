import { readDeltaName } from '../../contracts/backup/keys.ts';
import type { Proving } from '../../test/e2e/support/cloud/proving.ts';
import { until } from '../../test/e2e/support/cloud/until.ts';

const waiting = { deadlineMs: 10 * 60_000, everyMs: 250 };

/** The tenant's change stream as the bucket shows it, independently of what the nanny reports. */
export function changeStream(backups: Proving) {
  const deltas = async () =>
    (await backups.keys()).flatMap((key) => readDeltaName(key, 0) ?? []).sort((a, b) => a.first - b.first);
  const newest = async (): Promise<number> =>
    (await deltas()).reduce((most, { last }) => Math.max(most, last), 0);
  return {
    /** The newest revision in a delta. */
    newest,
    async reaches(revision: number): Promise<void> {
      await until(`revision ${revision} to be in S3`, async () => (await newest()) >= revision, waiting);
    },
    /** Whether the deltas hold every revision after `after`, up to `last`. */
    async isComplete(after: number, last: number): Promise<boolean> {
      let reached = after;
      for (const delta of await deltas())
        if (delta.first <= reached + 1) reached = Math.max(reached, delta.last);
      return reached >= last;
    },
  };
}
