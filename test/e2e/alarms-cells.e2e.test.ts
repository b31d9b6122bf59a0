import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { alarming, deployment } from './support/scenarios/alarming.ts';

/** Two cells alarm independently. Alarm periods and sweep rounds run faster than on AWS. */
let cloud: TestCloud;
const alarms = alarming(() => cloud);
const nameOf = (alarm: string): string => `${deployment}-${alarm}`;

beforeAll(async () => {
  cloud = await testCloud({ context: { cells: 2 } });
}, 600_000);
afterEach(({ task }) => {
  if (task.result?.state === 'fail') alarms.print();
});
afterAll(() => cloud?.dispose());

test('a fresh deployment raises no alarm', { timeout: 600_000 }, async () => {
  cloud.cloud.alarms.speed = 30;
  for (const cell of ['c1', 'c2']) {
    await alarms.becomes(nameOf(`${cell}-sweep-silent`), 'OK');
    await alarms.becomes(nameOf(`${cell}-control-plane`), 'OK');
  }

  expect(alarms.turnedOn()).toEqual([]);
  expect(alarms.paged('critical')).toEqual([]);
});

test('a cell whose sweep is silent pages once, while the other cell sweeps', {
  timeout: 600_000,
}, async () => {
  alarms.count();

  await cloud.cliBelow('chaos', 'silence', 'CellC2EveryMinute');
  await alarms.becomes(nameOf('c2-control-plane'), 'ALARM');
  await cloud.cliBelow('chaos', 'heal');
  await alarms.becomes(nameOf('c2-control-plane'), 'OK');

  expect(alarms.turnedOn()).toEqual([nameOf('c2-sweep-silent')]);
  expect(alarms.paged().sort()).toEqual(['c2-control-plane', 'c2-sweep-silent'].map(nameOf));
});
