import { expect, test } from 'vitest';
import { runHistory, timelineOf } from './history.ts';
import { readRegression } from './regressions.ts';
import { forkOf } from './twin.ts';

test('the first twin has the same timeline until the first reaction, and then does not react', async () => {
  const result = await runHistory({
    ...{ seed: 2, spec: { members: 3 }, tasks: { startMs: 400, stopMs: 5_000 }, quietS: 400, wishes: [] },
    faults: [
      { id: 0, kind: 'cut', victim: 'leader', from: 'peers', way: 'both', atS: 50, forS: 4 },
      { id: 1, kind: 'throttling', share: 0.3, atS: 100, forS: 60 },
      { id: 2, kind: 'task-dies', victim: 'leader', atS: 110, forS: 1 },
      { id: 3, kind: 'slow-disk', victim: 'leader', atS: 300, forS: 100 },
    ],
  });
  const twin = await runHistory(forkOf(result));
  const before = async (history) =>
    (await timelineOf(history)).filter((line) => Number.parseInt(line, 10) < 290);

  expect(result.reactedAtS).toBeGreaterThan(300);
  expect(twin.reactedAtS).toBeUndefined();
  expect(await before(twin)).toEqual(await before(result));
});

test('clients that are only slower than in the twin are reported, and fail nothing', async () => {
  const result = await runHistory(readRegression('heavy-client-connects-to-the-leader.json').script);
  expect(result).toMatchObject({ problems: [], isSlowerThanTwin: true });
});
