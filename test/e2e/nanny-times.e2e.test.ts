import { afterAll, beforeAll, expect, test } from 'vitest';
import { restoreToleranceMs } from '../../contracts/backup/time-marks.ts';
import { defaultVersion } from '../../contracts/etcd/versions.ts';
import { BackupCluster } from '../node-image/src/support/backup-cluster.ts';
import { clockErrors, restart, TimedHistory } from './support/history/timed-history.ts';

/** The long run: `NANNY_HISTORIES=200 npm run e2e -- nanny-times`. `NANNY_SEED` sets the first seed. */
const histories = Number(process.env.NANNY_HISTORIES ?? 5);
const firstSeed = Number(process.env.NANNY_SEED ?? 1);
const restoresPerHistory = 8;
/**
 * A wrong clock is corrected to within the latency of a call to the control plane. The promise allows a second; this
 * test allows less.
 */
const clockMs = 250;
/** A write that takes this long shows that the cluster could not answer the nannies' reads in time either. */
const stalledMs = 400;

let scene: BackupCluster;
const counts = { exact: 0, short: 0, refused: 0 };
beforeAll(async () => {
  scene = await BackupCluster.start(defaultVersion);
  for (const name of Object.keys(clockErrors)) await restart(scene, name);
});
afterAll(async () => {
  console.log(`Restores: ${JSON.stringify(counts)}`);
  await scene?.stop();
});

test.each(Array.from({ length: histories }, (_, n) => firstSeed + n))(
  "history %i: a restore to any time agrees with the client's ledger and with its preview",
  async (seed) => {
    const history = new TimedHistory(scene, seed);
    const { from, to } = await history.run();
    const { ledger } = history;
    try {
      for (let n = 0; n < restoresPerHistory; n += 1) {
        const at = history.between(from, to);
        const what = `${at - from} ms into: ${history.faults.join(', ')}`;
        const preview = await history.preview(at);
        if (preview.kind === 'impossible') {
          expect(history.broke, `${what}: ${preview.problem}`).toBe(true);
          counts.refused += 1;
          continue;
        }
        const covered = Date.parse(preview.pin.contentAt);
        const { revision, keys } = await history.restore(preview.pin);
        expect(revision, what).toBe(preview.pin.expectedRevision);
        const missing = ledger.filter(
          ({ key, acknowledged }) => acknowledged < covered - clockMs && !keys.has(key),
        );
        expect(missing, what).toEqual([]);
        expect(
          ledger.filter(({ key, began }) => began > at + clockMs && keys.has(key)),
          what,
        ).toEqual([]);
        const isExact = at - covered <= restoreToleranceMs;
        const hadStall = ledger.some(
          ({ began, ended }) =>
            ended - began > stalledMs && began < at + restoreToleranceMs && ended > covered,
        );
        expect(isExact || hadStall, `${what}: covered until ${at - covered} ms earlier`).toBe(true);
        counts[isExact ? 'exact' : 'short'] += 1;
      }
    } finally {
      await history.clear();
    }
  },
  120_000,
);
