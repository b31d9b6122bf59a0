import { beforeEach, describe, expect, test } from 'vitest';
import { ControlPlaneError, TransientError } from '../../../../contracts/lib/errors.ts';
import { hourMs } from '../../../../contracts/lib/time-units.ts';
import { updateTenant } from '../../../../lambdas/engine/update-tenant.ts';
import type { HourlyLoad } from '../../../../lambdas/features/1-cluster/sizing/plan.ts';
import { adviseTenant } from '../../../../lambdas/features/1-cluster/sizing/steps.ts';
import type { TenantRecord } from '../../../../lambdas/model/record/tenant.ts';
import { untilHealthy, World } from '../../../fakes/sim/world.ts';

let world: World;
let cpu: number | undefined;
let asked = 0;
let refusal: Error | undefined;
const record = async () => (await world.store.get('acme'))!;
const change = async (mutate: (tenant: TenantRecord) => TenantRecord) =>
  updateTenant(world, await record(), mutate);
const log = { info: () => undefined, warn: () => undefined, error: () => undefined };

const advise = () =>
  adviseTenant(
    {
      ...world,
      store: world.store,
      clock: world.clock,
      ids: world.ids,
      log,
      loads: {
        hours: async (_tenantId, from, to) => {
          asked += 1;
          if (refusal !== undefined) throw refusal;
          const load: HourlyLoad[] = [];
          for (let at = from.getTime(); at < to.getTime(); at += hourMs)
            load.push({ at: new Date(at), cpuPercent: cpu, memoryPercent: 10, dbSizeBytes: 1_000_000 });
          return load;
        },
      },
    },
    'acme',
  );

beforeEach(async () => {
  world = new World();
  world.members.hashAt = (revision) => revision % 1_000;
  [cpu, asked, refusal] = [90, 0, undefined];
  await world.createTenant('acme');
  await untilHealthy(world, 'acme');
  await world.settle(6 * 3_600);
});

describe('size advice', () => {
  test('is recorded for every tenant once an hour, and changes nothing by itself', async () => {
    expect(await advise()).toBe('advised');
    expect((await record()).sizing).toMatchObject({ recommended: 'medium', size: 'small' });
    expect((await record()).sizing?.held).toBeUndefined();
    expect((await record()).operation).toBeUndefined();
    expect(await advise()).toBe('not-due');
    await world.settle(3_700);
    expect(await advise()).toBe('advised');
    expect(asked).toBe(2);
  });

  test('says so when there are no metrics', async () => {
    cpu = undefined;
    await advise();
    expect((await record()).sizing?.recommended).toBeUndefined();
    expect((await record()).sizing?.reason).toMatch(/no metrics/);
  });

  test('says that CloudWatch refuses the query, and resizes nothing, whatever was advised before', async () => {
    await change((tenant) => ({
      ...tenant,
      paused: { since: world.clock.now().toISOString(), by: 'me', reason: 'looking' },
      spec: { ...tenant.spec, autoscale: { min: 'micro', max: 'large' } },
    }));
    await advise();
    await change(({ paused: _paused, ...tenant }) => tenant);
    await world.settle(3_700);
    refusal = new ControlPlaneError('access-denied', 'The role may not.');
    expect(await advise()).toBe('advised');
    const { sizing, operation, spec } = await record();
    expect(sizing?.recommended).toBeUndefined();
    expect(sizing?.reason).toMatch(/refused the query for the tenant's metrics \(access-denied\)/);
    expect([operation, spec.size]).toEqual([undefined, 'small']);
  });

  test('is tried again by the queue when a query to CloudWatch fails for a moment', async () => {
    refusal = new TransientError('throttled');
    await expect(advise()).rejects.toThrow('throttled');
    expect((await record()).sizing).toBeUndefined();
    refusal = undefined;
    expect(await advise()).toBe('advised');
  });

  test('becomes an ordinary resize where autoscale is on, and every member gets the new size', async () => {
    await change((tenant) => ({
      ...tenant,
      spec: { ...tenant.spec, autoscale: { min: 'micro', max: 'large' } },
    }));
    expect(await advise()).toBe('resizing');
    const { operation } = await record();
    expect(operation?.kind).toBe('resize');
    expect((await world.store.getOperation('acme', operation!.operationId))?.message).toMatch(
      /Autoscale: size small → medium: above 75 %/,
    );
    // No function queues a reconcile: the sweep finds the tenant by itself.
    expect(await untilHealthy(world, 'acme', 1_800)).toBe(true);
    const { members, spec, sizing, adjustments } = await record();
    expect(spec.size).toBe('medium');
    expect(adjustments).toEqual({ size: { requested: 'small', value: 'medium', cause: 'autoscale' } });
    expect(Object.values(members).map((member) => member.made?.size)).toEqual(['medium', 'medium', 'medium']);
    expect(sizing?.changedAt).toBeDefined();
    // Load from before the resize does not count, and for 6 hours no further change is made.
    await world.settle(4 * 3_600);
    expect(await advise()).toBe('advised');
    expect((await record()).sizing?.held).toMatch(/less than 6 hours/);
  });

  test('recommends nothing during a resize, and ignores the load from before it', async () => {
    await change((tenant) => ({
      ...tenant,
      spec: { ...tenant.spec, autoscale: { min: 'micro', max: 'large' } },
    }));
    expect(await advise()).toBe('resizing');
    const { changedAt } = (await record()).sizing!;
    await world.settle(60);
    expect(await advise()).toBe('advised');
    expect(asked).toBe(1);
    const { sizing } = await record();
    expect(sizing?.recommended).toBeUndefined();
    expect(sizing?.reason).toMatch(/are being resized to medium/);
    expect(await untilHealthy(world, 'acme', 1_800)).toBe(true);
    await world.settle(2 * 3_600);
    expect(await advise()).toBe('advised');
    const later = (await record()).sizing!;
    expect(later.since > changedAt!).toBe(true);
    // Two hours at the new size are too few: growing takes three busy hours, shrinking a whole day.
    expect(later.recommended).toBe('medium');
  });

  test('starts no resize while the tenant is busy, and says what it waits for', async () => {
    const paused = { since: world.clock.now().toISOString(), by: 'me', reason: 'looking' };
    await change((tenant) => ({
      ...tenant,
      paused,
      spec: { ...tenant.spec, autoscale: { min: 'micro', max: 'large' } },
    }));
    expect(await advise()).toBe('advised');
    expect((await record()).sizing).toMatchObject({
      recommended: 'medium',
      held: 'the tenant is busy or unhealthy',
    });
  });
});
