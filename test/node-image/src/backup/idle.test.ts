import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { streamLateMs } from '../../../../lambdas/core/plan/backup/stream.ts';
import { ChainRun } from '../../../../node-image/src/backup/chain-run.ts';
import { EtcdError } from '../../../../node-image/src/etcd/errors.ts';
import { until } from '../support/until.ts';

test('the change stream of a tenant without writes never counts as late', async () => {
  let nowMs = 0;
  const agesMs: number[] = [];
  const header = { revision: '10' };
  const etcd = {
    // etcd confirms a watch from a future revision, and then sends nothing until the first write.
    async *watch(_from: number, idleMs: number) {
      agesMs.push(nowMs - Date.parse(run.chain.upToDateAt));
      yield { header, events: [] };
      nowMs += idleMs;
      throw new EtcdError('timeout', 'no answer', { retryable: true });
    },
    call: async () => ({ header }),
    close() {},
  };
  const sleep = (ms: number) => {
    nowMs += ms;
    return setImmediate();
  };
  const run = new ChainRun(
    { shippedRevision: 10, upToDateAt: new Date(nowMs).toISOString() } as never,
    {
      openEtcd: () => etcd,
      log: { info() {} },
      timing: { now: () => new Date(nowMs), sleep, random: () => 0 },
    } as never,
  );
  await until('ten watches', () => agesMs.length >= 10);
  await run.end(100);
  expect(Math.max(...agesMs)).toBeLessThan(streamLateMs);
  expect(run.problem).toBeUndefined();
});
