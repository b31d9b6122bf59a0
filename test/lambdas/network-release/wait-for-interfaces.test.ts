import { expect, test } from 'vitest';
import { waitForInterfaces } from '../../../lambdas/functions/network-release/wait-for-interfaces.ts';

/** Time passes only while the function sleeps. */
function world(leftFor: number) {
  let now = 0;
  const clock = {
    now: () => new Date(now),
    sleep: async (ms: number) => {
      now += ms;
    },
  };
  const interfaces = async () => (now < leftFor ? ['eni-1'] : []);
  return { deps: { clock, interfaces, deadline: new Date(900_000) }, now: () => now };
}

test('roles of deleted functions stay until Lambda has deleted the network interfaces', async () => {
  const { deps, now } = world(600_000);
  expect(await waitForInterfaces({ RequestType: 'Delete' }, deps)).toMatchObject({ status: 'SUCCESS' });
  expect(now()).toBe(600_000);
});

test('the function answers before its time is up, so that the next resource can keep waiting', async () => {
  const { deps, now } = world(Number.POSITIVE_INFINITY);
  expect(await waitForInterfaces({ RequestType: 'Delete' }, deps)).toMatchObject({ status: 'SUCCESS' });
  expect(now()).toBeGreaterThan(840_000);
  expect(now()).toBeLessThan(880_000);
});

test.each(['Create', 'Update'] as const)('%s waits for nothing', async (RequestType) => {
  const { deps, now } = world(600_000);
  expect(await waitForInterfaces({ RequestType }, deps)).toMatchObject({ status: 'SUCCESS' });
  expect(now()).toBe(0);
});
