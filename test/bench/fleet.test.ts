import { ListTasksCommand } from '@aws-sdk/client-ecs';
import { describe, expect, test } from 'vitest';
import { Account } from '../../bench/fleet/account.ts';
import { createFleet, measure } from '../../bench/fleet/measure.ts';
import { missedIn } from '../../bench/fleet/report.ts';
import { limitedRuntime, limitedVolumes } from '../../bench/fleet/services.ts';
import { situations } from '../../bench/fleet/situations.ts';
import { Ec2Volumes } from '../../lambdas/adapters/ec2-volumes.ts';
import { EcsTaskRuntime } from '../../lambdas/adapters/ecs-task-runtime.ts';
import { simCell as cell } from '../fakes/sim/cell.ts';
import { VirtualClock } from '../fakes/sim/virtual-clock.ts';

test('the account throttles what exceeds a burst, and refills at the sustained rate', async () => {
  const clock = new VirtualClock();
  const account = new Account(clock);
  const allowed = () => {
    for (let count = 0; ; count++) {
      try {
        account.request(count % 2 === 0 ? 'ecs:DescribeTasks' : 'ecs:ListTasks');
      } catch {
        return count;
      }
    }
  };
  expect(allowed()).toBe(100);
  clock.at(2_000, () => {});
  await clock.step(Number.POSITIVE_INFINITY);
  expect(allowed()).toBe(40);
});

describe('the benchmark counts the requests that the adapter makes', () => {
  const arns = Array.from({ length: 250 }, (_, index) => `task/${index}`);
  const disk = { volumeId: 'vol-1', tenantId: 'acme', memberName: 'maaaaaaaa' };
  const Tags = [{ Key: 'etcd-nanny:cell', Value: `${cell.deploymentName}/${cell.id}` }];
  function answer(command) {
    const { input } = command;
    if (!(command instanceof ListTasksCommand))
      return { tasks: [], SnapshotId: 'snap-1', Volumes: [{ VolumeId: 'vol-1', Tags }] };
    const from = Number(input.nextToken ?? 0);
    if (input.startedBy) return { taskArns: ['task/0'] };
    return { taskArns: arns.slice(from, from + 100), nextToken: from < 200 ? String(from + 100) : undefined };
  }
  const simulated = new Proxy({}, { get: () => async () => arns });

  test.each([
    ['describe', EcsTaskRuntime, limitedRuntime, [arns]],
    ['list', EcsTaskRuntime, limitedRuntime, ['acme']],
    ['listRunning', EcsTaskRuntime, limitedRuntime, []],
    ['listStopped', EcsTaskRuntime, limitedRuntime, []],
    ['stop', EcsTaskRuntime, limitedRuntime, ['task/0', 'reason']],
    ['list', Ec2Volumes, limitedVolumes, ['acme']],
    ['listKept', Ec2Volumes, limitedVolumes, []],
    ['copy', Ec2Volumes, limitedVolumes, [disk, 'purpose']],
    ['remove', Ec2Volumes, limitedVolumes, ['vol-1']],
  ])('%s of %o', async (method, Adapter, limited, args) => {
    const [made, counted] = [[], []];
    const { EC2Client } = await import('@aws-sdk/client-ec2');
    const client = Object.assign(new EC2Client({ region: 'us-east-1' }), {
      send: async (command) => answer(command),
    });
    const call = (action, run) => made.push(action) && run();
    await new Adapter({ client, call })[method](cell, ...args);
    await limited(simulated, async (action) => void counted.push(action))[method](cell, ...args);
    expect(counted.sort()).toEqual(made.sort());
  });
});

test('in a zone outage 40 tenants stay within all limits, page once, and are redundant again within ten minutes', {
  tags: 'exhaustive',
  timeout: 120_000,
}, async () => {
  const fleet = await createFleet(40);
  const measured = await measure(fleet, { ...situations.at(-1), lastsMs: 10 * 60_000 });
  expect(missedIn(measured)).toEqual([]);
  expect(measured.pages).toEqual(['sim-zone-outage']);
  expect(measured.redundantAfterMs).toBeGreaterThan(0);
  expect(measured.redundantAfterMs).toBeLessThan(10 * 60_000);
});
