import { expect, test } from 'vitest';
import { CorruptAlarms } from '../../../../node-image/src/hash/corrupt-alarms.ts';

test('an alarm is new only after etcd has answered without it', () => {
  const raised = { self: {}, alarms: [{ etcdId: '1', alarm: 'CORRUPT' }] };
  const [disarmed, silent] = [{ self: {}, alarms: [] }, { alarms: [] }];
  const alarms = new CorruptAlarms();
  const counts = [disarmed, raised, silent, raised, disarmed, raised].map((seen) => {
    alarms.note(seen);
    return alarms.raised;
  });
  expect(counts).toEqual([0, 1, 1, 1, 1, 2]);
});
