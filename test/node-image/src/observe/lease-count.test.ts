import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { calls } from '../../../../node-image/src/etcd/messages.ts';
import { LeaseCount } from '../../../../node-image/src/observe/lease-count.ts';

const metrics = (granted: number) => `\netcd_debugging_lease_granted_total ${granted}\n`;

test('leases are listed only after a change, and a failed listing leaves the count unknown', async () => {
  const answers = [2, undefined, 3];
  const leaseList = async () =>
    calls.leaseList.response.encode({ leases: Array(answers.shift() ?? -1).fill({ id: '7' }) });
  const leases = new LeaseCount(() => ({ leaseList }));
  const counts = [];
  for (const [n, granted] of [2, 2, 2, 3, 3, 3].entries()) {
    counts.push(leases.update(metrics(granted), n * 10_000));
    await setImmediate();
  }
  expect(counts).toEqual([undefined, 2, 2, 2, undefined, 3]);
});
