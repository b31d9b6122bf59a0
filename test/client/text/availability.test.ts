import { expect, test } from 'vitest';
import { outageCause } from '../../../client/text/availability.ts';

test.each([
  ['NOSPACE', 'Database full'],
  ['CORRUPT', 'Alarm CORRUPT'],
  ['CORRUPT and NOSPACE', 'Alarm CORRUPT'],
])('an outage under the alarm %s has the cause "%s"', (alarms, cause) => {
  const message = `Writes are blocked by the etcd alarm ${alarms}.`;
  expect(outageCause({ isPlanned: false, reason: 'AlarmRaised', message })).toBe(cause);
});
