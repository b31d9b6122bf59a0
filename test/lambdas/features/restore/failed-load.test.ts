import { expect, test } from 'vitest';
import { runHistory } from '../../../simulation/history.ts';

const script = {
  ...{ seed: 1, spec: { members: 3 }, tasks: { startMs: 400, stopMs: 5_000 }, dataMiB: 256, quietS: 900 },
  wishes: [{ id: 0, atS: 200, forS: 1, kind: 'restore', back: 0 }],
  faults: [],
  stepsFromS: 200,
};

/** S3 fails while the new members load the data. */
async function restoreWithoutS3(forS) {
  const sealedAtS = (await runHistory(script)).boundaries.find(({ name }) => name === 'seal').atS;
  const outage = { id: 0, kind: 'service-down', service: 's3', atS: sealedAtS - 8, forS };
  const result = await runHistory({ ...script, faults: [outage] });
  expect(result.problems).toEqual([]);
  return {
    restore: (await result.operations()).find(({ kind }) => kind === 'restore'),
    sealDelayS: result.boundaries.find(({ name }) => name === 'seal')?.atS - outage.atS,
  };
}

test('a load that fails is tried again while the old cluster serves', async () => {
  const { restore, sealDelayS } = await restoreWithoutS3(60);
  expect(restore.state).toBe('succeeded');
  expect(sealDelayS).toBeGreaterThan(60);
});

test('a load that keeps failing ends the restore with its cause, and the old cluster is never sealed', async () => {
  const { restore, sealDelayS } = await restoreWithoutS3(500);
  expect(restore).toMatchObject({
    state: 'failed',
    message: expect.stringContaining('cannot load the data: S3'),
  });
  expect(sealDelayS).toBeNaN();
});
