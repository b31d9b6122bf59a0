import { describe, expect, test } from 'vitest';
import { TransientError } from '../../../../contracts/lib/errors.ts';
import { nothingSeen } from '../../../../lambdas/engine/observe/observation.ts';
import type { LaunchRequest } from '../../../../lambdas/engine/ports/tasks.ts';
import type { Step } from '../../../../lambdas/engine/step.ts';
import { perform } from '../../../../lambdas/engine/step-handler.ts';
import { workHandlers } from '../../../../lambdas/features/1-cluster/worker/steps.ts';
import { launchHandlers } from '../../../../lambdas/features/3-maintenance/membership/steps/launch.ts';
import type { TenantRecord } from '../../../../lambdas/model/record/tenant.ts';
import { tenantRecord } from '../../../contracts/tenant-record.ts';
import { simCell as cell } from '../../../fakes/sim/cell.ts';
import { noCapacity, SimEcs } from '../../../fakes/sim/sim-ecs.ts';
import { VirtualClock } from '../../../fakes/sim/virtual-clock.ts';

const [zoneA, zoneB, zoneC] = ['us-east-1a', 'us-east-1b', 'us-east-1c'] as const;

/** Performs one step repeatedly against an ECS that repeats its first answer to each attempt. */
function launching(step: Step, first: TenantRecord) {
  const clock = new VirtualClock();
  const full = new Set<string>();
  const ecs = new SimEcs(clock, {
    launching: ({ zone }) => {
      if (full.has(zone)) throw noCapacity();
    },
  });
  const launch = async (request: LaunchRequest) => {
    const answer = await ecs.launch(request);
    if (world.losesAnswers) throw new TransientError('ecs:RunTask timed out');
    return answer;
  };
  const ids = { memberName: () => 'munused00', ulid: () => 'unused' };
  const deps = { cell, ids, runtime: { launch, stop: ecs.stop.bind(ecs) } };
  const handlers = { ...launchHandlers(deps), ...workHandlers(deps) };
  const crashBeforeSave = () =>
    perform(handlers, step, { tenant: world.tenant, observation: nothingSeen, now: clock.now() });
  const attempt = async () => {
    const outcome = await crashBeforeSave();
    world.tenant = outcome.mutate?.(world.tenant) ?? world.tenant;
    return outcome;
  };
  const world = { tenant: first, losesAnswers: false };
  return { world, full, attempt, crashBeforeSave, zones: () => ecs.alive().map(({ zone }) => zone) };
}

describe('the launch of a member', () => {
  const name = 'mabcdefgh';
  const member = () => launching({ kind: 'launch-members', members: [name] }, tenantRecord('acme'));
  const moved = (tenant: TenantRecord, zone: string): TenantRecord => ({
    ...tenant,
    members: { [name]: { ...tenant.members[name]!, zone } },
  });

  test('succeeds with the first attempt after capacity has returned', async () => {
    const { world, full, attempt } = member();
    full.add(zoneA);
    for (let count = 0; count < 3; count++) expect((await attempt()).failure).toContain('Capacity');
    full.clear();
    await attempt();
    expect(world.tenant.members[name]).toMatchObject({ state: 'launching', zone: zoneA });
  });

  test('succeeds with the first attempt in another zone', async () => {
    const { world, full, attempt } = member();
    full.add(zoneA);
    await attempt();
    world.tenant = moved(world.tenant, zoneB);
    await attempt();
    expect(world.tenant.members[name]).toMatchObject({ state: 'launching', zone: zoneB });
  });

  test.each(['crash', 'timeout'])('starts no second task when the member moves after a %s', async (fault) => {
    const { world, full, attempt, crashBeforeSave, zones } = member();
    full.add(zoneA);
    await attempt();
    full.clear();
    world.losesAnswers = fault === 'timeout';
    await (fault === 'crash' ? crashBeforeSave() : attempt());
    world.losesAnswers = false;
    world.tenant = moved(world.tenant, zoneB);
    await attempt();
    expect(zones()).toEqual([zoneA]);
    expect(world.tenant.members[name]).toMatchObject({ state: 'launching', zone: zoneA });
  });
});

describe('the launch of a worker', () => {
  test('asks for a plain disk at every third task, in case EBS refuses the provisioned rate', async () => {
    const plain: boolean[] = [];
    const launch = async ({ work, zone }: LaunchRequest) => {
      plain.push(work?.plainDisk === true);
      return { taskArn: 'task', zone };
    };
    const ids = { memberName: () => 'munused00', ulid: () => 'unused' };
    const handlers = workHandlers({ cell, ids, runtime: { launch, stop: async () => {} } });
    const { tenant } = worker('restore').world;
    for (const tried of [{ attempt: 1 }, { attempt: 2 }, { attempt: 3 }, { attempt: 4 }, { refusals: 2 }]) {
      const work = { ...tenant.work!, snapshotId: 'snap-1', ...tried };
      const context = { tenant: { ...tenant, work }, observation: nothingSeen, now: new Date(0) };
      await perform(handlers, { kind: 'launch-work' }, context);
    }
    expect(plain).toEqual([false, false, true, false, true]);
  });

  const worker = (purpose: 'drill' | 'restore') =>
    launching(
      { kind: 'launch-work' },
      tenantRecord('acme', {
        work: {
          name: 'mworker00',
          purpose,
          attempt: 1,
          order: { orderId: '01O', bucket: 'backups', etcdVersion: '3.6.18', source: { kind: 'disk' } },
          zone: zoneA,
          requestedAt: '2026-11-22T10:00:00.000Z',
        },
      }),
    );

  test('tries the other zones without a back-off, and starts one task despite crashes', async () => {
    const { world, full, attempt, crashBeforeSave, zones } = worker('restore');
    full.add(zoneA).add(zoneB);
    for (let count = 0; count < 3; count++) {
      await crashBeforeSave();
      expect((await attempt()).failure).toBeUndefined();
    }
    expect(zones()).toEqual([zoneC]);
    expect(world.tenant.work).toMatchObject({ zone: zoneC, taskArn: expect.any(String) });
  });

  test.each(['restore', 'drill'] as const)('for a %s backs off when all zones refuse', async (purpose) => {
    const { world, full, attempt, zones } = worker(purpose);
    full.add(zoneA).add(zoneB).add(zoneC);
    for (let count = 0; count < 6; count++) await attempt();
    const { schedule, backups } = world.tenant;
    const failures = [schedule.backoff?.failures, backups?.trouble?.failures];
    expect(failures).toEqual(purpose === 'drill' ? [undefined, 2] : [2, undefined]);
    full.clear();
    await attempt();
    expect(zones()).toEqual([zoneA]);
  });
});
