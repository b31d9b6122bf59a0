import { expect, test } from 'vitest';
import { TransientError } from '../../../contracts/lib/errors.ts';
import type { Decision, Step } from '../../../lambdas/engine/step.ts';
import { backupOperationOf } from '../../../lambdas/features/1-cluster/operations/deferred.ts';
import type { FleetMetrics } from '../../../lambdas/model/metric.ts';
import { concurrentAccess } from '../../../lambdas/reconciler/concurrent-access.ts';
import type { Controller, ReconcileDeps } from '../../../lambdas/reconciler/controller.ts';
import { exclusiveAccess } from '../../../lambdas/reconciler/exclusive-access.ts';
import { reconcile } from '../../../lambdas/reconciler/reconcile.ts';
import { FakeDispatcher } from '../../fakes/fake-dispatcher.ts';
import { InMemoryTenantStore } from '../../fakes/in-memory-tenant-store.ts';
import { newTenant } from '../../fakes/sim/tenants.ts';

const depsOf = (over: object): ReconcileDeps =>
  ({
    dispatcher: new FakeDispatcher(),
    cell: { subnets: [] },
    ids: { ulid: () => 'us', memberName: () => 'm00000000', clusterToken: () => 't' },
    log: { info() {}, warn() {}, error() {} },
    ...over,
  }) as unknown as ReconcileDeps;

test('a reconcile that fails after losing its lease does not count as failed, because the new holder continues', async () => {
  const now = new Date('2026-01-01T00:00:00Z');
  const store = new InMemoryTenantStore();
  await store.create(newTenant('acme', now, { ulid: () => 'op', clusterToken: () => 't' }).record);
  const dispatcher = new FakeDispatcher();
  const deps = depsOf({
    store,
    dispatcher,
    // Heartbeats sleep forever.
    clock: { now: () => now, sleep: () => new Promise<void>(() => undefined) },
  });
  const work: Controller = {
    name: 'create',
    access: exclusiveAccess,
    observer: () => ({
      forget() {},
      async observe() {
        const stored = (await store.get('acme'))!;
        const lease = { ...stored.lease!, holder: 'somebody else', fence: stored.fence + 1 };
        await store.save(
          { ...stored, lease, fence: lease.fence, recordVersion: stored.recordVersion + 1 },
          stored.recordVersion,
        );
        throw new TransientError('dynamodb:GetItem did not answer in time');
      },
    }),
    plan: () => {
      throw new Error('nothing was observed');
    },
    handlers: {} as Controller['handlers'],
  };
  expect(await reconcile(deps, work, 'acme', new Date(now.getTime() + 60_000))).toBe('taken-over');
  expect((await store.get('acme'))!.lease!.holder).toBe('somebody else');
});

/**
 * Reconciles of a controller that works without the lease.
 * @param begun whether a backup was requested before the first reconcile
 */
async function beside(plan: Controller['plan'], begun = true) {
  const now = new Date('2026-01-01T00:00:00Z');
  const store = new InMemoryTenantStore();
  const { record, operation } = newTenant('acme', now, { ulid: () => 'op', clusterToken: () => 't' });
  const { operation: _none, ...idle } = record;
  await store.create(begun ? { ...idle, deferred: [{ operationId: 'op', kind: 'backup' }] } : idle);
  await store.putOperation({ ...operation, kind: 'backup' });
  const dispatcher = new FakeDispatcher();
  const counted: FleetMetrics[] = [];
  const deps = depsOf({
    store,
    dispatcher,
    metrics: { tenant() {}, fleet: (figures: FleetMetrics) => void counted.push(figures) },
    clock: { now: () => now, sleep: async () => undefined },
  });
  const work: Controller = {
    name: 'backup',
    access: concurrentAccess({
      mayWork: () => true,
      operationOf: backupOperationOf,
      withFailure: (tenant) => tenant,
      failureOf: () => undefined,
    }),
    observer: () => ({
      forget() {},
      observe: async () => ({ tasks: {}, gone: [], names: [], nannies: {} }) as never,
    }),
    plan,
    handlers: {
      // A backup is requested at that moment.
      'want-backup': async () => ({
        message: '',
        mutate: (tenant) => ({ ...tenant, deferred: [{ operationId: 'op', kind: 'backup' }] }),
      }),
    },
  };
  const look = () => reconcile(deps, work, 'acme', new Date(now.getTime() + 60_000));
  return { store, dispatcher, counted, look };
}

const close: Decision = { kind: 'step', step: { kind: 'close-operation', message: 'taken' } };

test('a controller that works without the lease reconciles again after it has ended an operation', async () => {
  const { dispatcher, look } = await beside(() => close);
  expect(await look()).toBe('done');
  expect(dispatcher.sent).toMatchObject([{ tenantId: 'acme', controller: 'backup' }]);
});

test('a failed operation is counted once, even if several reconciles end it at the same time', async () => {
  const failed: Decision = { kind: 'step', step: { kind: 'close-operation', failed: true, message: 'torn' } };
  const { store, counted, look } = await beside(() => failed);
  await Promise.all([look(), look(), look()]);
  expect(await store.getOperation('acme', 'op')).toMatchObject({ state: 'failed', message: 'torn' });
  expect(counted.filter(({ OperationsFailed }) => OperationsFailed !== undefined)).toEqual([
    { OperationsFailed: 1 },
  ]);
});

test('a controller without the lease also ends an operation that was requested during its reconcile', async () => {
  const want: Decision = {
    kind: 'step',
    step: { kind: 'want-backup', reason: 'on-demand', operationId: 'op' },
  };
  const { store, dispatcher, look } = await beside(
    ({ deferred }) => (deferred === undefined ? want : close),
    false,
  );
  await look();
  expect((await store.get('acme'))?.deferred).toBeDefined();
  expect(dispatcher.sent).toHaveLength(1);
  await look();
  expect((await store.get('acme'))?.deferred).toBeUndefined();
  expect(await store.getOperation('acme', 'op')).toMatchObject({ state: 'succeeded', message: 'taken' });
});

test('two steps that undo each other run once per poll, not in a tight loop', async () => {
  const now = new Date('2026-01-01T00:00:00Z');
  let ms = now.getTime();
  const store = new InMemoryTenantStore();
  await store.create(newTenant('acme', now, { ulid: () => 'op', clusterToken: () => 't' }).record);
  const dispatcher = new FakeDispatcher();
  const taken: string[] = [];
  const deps = depsOf({
    store,
    dispatcher,
    clock: {
      now: () => new Date(ms),
      sleep: async (some: number) => {
        ms += some;
      },
    },
  });
  const take = async ({ kind }: Step) => {
    taken.push(kind);
    return { message: kind };
  };
  const work: Controller = {
    name: 'create',
    access: exclusiveAccess,
    observer: () => ({
      forget() {},
      observe: async () => ({ tasks: {}, gone: [], names: [], nannies: {} }) as never,
    }),
    plan: () => ({
      kind: 'step',
      step: { kind: taken.length % 2 === 0 ? 'register-names' : 'deregister-names', members: ['m00000001'] },
    }),
    handlers: { 'register-names': take, 'deregister-names': take },
  };
  expect(await reconcile(deps, work, 'acme', new Date(ms + 60_000))).toBe('waiting');
  // Two steps immediately, and then one per poll.
  expect(taken.length).toBeLessThanOrEqual(2 + 3_000 / 150);
  expect(dispatcher.sent).toEqual([{ tenantId: 'acme', controller: 'create', delaySeconds: 1 }]);
});

/**
 * Runs one reconcile that waits, and changes the record `atMs` after its start.
 * @returns how late the reconcile noticed the change, and how often it queried the nannies
 */
async function awaiting(soon: true | 'record', atMs: number) {
  const start = new Date('2026-01-01T00:00:00Z').getTime();
  let ms = start;
  const store = new InMemoryTenantStore();
  await store.create(
    newTenant('acme', new Date(start), { ulid: () => 'op', clusterToken: () => 't' }).record,
  );
  let written = false;
  let observed = 0;
  const deps = depsOf({
    store,
    clock: {
      now: () => new Date(ms),
      sleep: async (some: number) => {
        // The lease's heartbeats never fire.
        if (some >= 1_000) return await new Promise<void>(() => undefined);
        ms += some;
        if (written || ms - start < atMs) return;
        written = true;
        const stored = (await store.get('acme'))!;
        const next = { ...stored, highestRevision: 7, recordVersion: stored.recordVersion + 1 };
        await store.save(next, stored.recordVersion);
      },
    },
  });
  const work: Controller = {
    name: 'create',
    access: exclusiveAccess,
    observer: () => ({
      forget() {},
      async observe() {
        observed += 1;
        return { tasks: {}, names: [], nannies: {} };
      },
    }),
    plan: (tenant) =>
      tenant.highestRevision === 7
        ? { kind: 'done' }
        : { kind: 'wait', name: 'wait-for-members', reason: 'not yet', recheckSeconds: 5, soon },
    handlers: {} as Controller['handlers'],
  };
  expect(await reconcile(deps, work, 'acme', new Date(start + 60_000))).toBe('done');
  return { lateMs: ms - start - atMs, observed };
}

test('a reconcile that waits for a change of the record continues as soon as it happens, however long it has waited', async () => {
  expect((await awaiting('record', 1_310)).lateMs).toBeLessThan(40);
  expect((await awaiting(true, 1_310)).lateMs).toBeLessThanOrEqual(200);
});

test('a reconcile that waits for a change of the record does not query the nannies', async () => {
  expect((await awaiting('record', 150)).observed).toBe(2);
  expect((await awaiting(true, 150)).observed).toBeGreaterThan(2);
});

test('a stalled function observes again instead of acting on a stale observation (S11)', async () => {
  const start = new Date('2026-01-01T00:00:00Z').getTime();
  let ms = start;
  const store = new InMemoryTenantStore();
  await store.create(
    newTenant('acme', new Date(start), { ulid: () => 'op', clusterToken: () => 't' }).record,
  );
  const taken: number[] = [];
  let observed = 0;
  let ids = 0;
  const deps = depsOf({
    store,
    ids: { ulid: () => `id${++ids}` },
    clock: { now: () => new Date(ms), sleep: () => new Promise<void>(() => undefined) },
  });
  const work: Controller = {
    name: 'create',
    access: exclusiveAccess,
    observer: () => ({
      forget() {},
      async observe() {
        observed += 1;
        return { at: new Date(ms), tasks: {}, names: [], nannies: {} };
      },
    }),
    plan: () => {
      // The function's host stalls for four minutes.
      if (observed === 1) ms += 240_000;
      return taken.length > 0
        ? { kind: 'done' }
        : { kind: 'step', step: { kind: 'register-names', members: ['m00000001'] } };
    },
    handlers: {
      'register-names': async () => {
        taken.push(observed);
        return { message: 'registered' };
      },
    },
  };
  expect(await reconcile(deps, work, 'acme', new Date(start + 600_000))).toBe('done');
  expect(taken).toEqual([2]);
  const refused = (await store.listEvents('acme', { limit: 9 })).items.find(({ kind }) => kind === 'refused');
  expect(refused).toMatchObject({ rule: 'S11' });
  expect(refused?.message).toContain('observed 240 s ago');
});
