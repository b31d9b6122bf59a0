import { afterAll, beforeAll, expect, test } from 'vitest';
import { alarmName } from '../../contracts/api/monitoring/alarm-names.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { printTimelines } from './support/cloud/timeline.ts';
import { until } from './support/cloud/until.ts';
import { alarming, deployment, keepLooking } from './support/scenarios/alarming.ts';
import { follow } from './support/scenarios/follow.ts';
import { blocksIn, rehearsalOf } from './support/scenarios/runbook.ts';

/** With these factors, a period of five minutes takes 5 s, and an age of 15 minutes is reached after 15 s. */
const timeLapse = { speed: 60, ageSpeed: 60 };
const timeout = 10 * 60_000;
const [asleep, fault, back] = blocksIn(rehearsalOf('backup-not-proven for a hibernated tenant'));
const [alarm, page] = [
  alarmName(deployment, 'acme', 'backup-not-proven'),
  alarmName(deployment, 'acme', 'page'),
];

let cloud: TestCloud;
let stopLooking: () => Promise<void>;
const alarms = alarming(() => cloud);
const names = () =>
  cloud.cloud.alarms
    .all()
    .map((each) => each.alarm.AlarmName)
    .filter((name) => name.includes('/acme/'))
    .sort();

beforeAll(async () => {
  cloud = await testCloud();
  await cloud.create('acme', { members: 1 });
  stopLooking = keepLooking(() => cloud, ['acme'], 2_000);
}, timeout);
afterAll(async () => {
  await stopLooking?.();
  if (cloud) await printTimelines(cloud, ['acme']);
  await cloud?.dispose();
});

test('a hibernated tenant can be verified, and has no alarm while its snapshot is intact', {
  timeout,
}, async () => {
  await follow(cloud, asleep!, {});
  await until('the alarms to be removed', () => names().length === 0);
});

test('it pages once when its snapshot is gone', { timeout }, async () => {
  Object.assign(cloud.cloud.alarms, timeLapse);
  alarms.count();
  await follow(cloud, fault!, {});
  await alarms.becomes(page, 'ALARM');
  await until('the page', () => alarms.paged().length > 0);
  expect([names(), alarms.paged().filter((name) => name === page)]).toEqual([[alarm, page], [page]]);
});

test('a restore from the remaining backups brings its data back and ends the alarm', {
  timeout,
}, async () => {
  await follow(cloud, back!, {});
  await alarms.becomes(alarm, 'OK');
});
