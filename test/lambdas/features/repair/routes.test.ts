import { beforeEach, expect, test, vi } from 'vitest';
import type { QueueEntry } from '../../../../lambdas/model/queue-entry.ts';
import { cell, createWorld, type World } from '../../api/world.ts';

let world: World;
beforeEach(() => {
  world = createWorld();
});

const inSeconds = (seconds: number): string =>
  new Date(world.deps.clock.now().getTime() + seconds * 1000).toISOString();
const queue = async () => (await world.send('GET', '/v1/fleet/queue')).body;
const place = (tenantId: string, id = cell.id) =>
  world.store.reserveCell(id, tenantId, { members: 3, at: inSeconds(0) }, 1000);

async function fail(tenantId: string, confirmed = true): Promise<void> {
  await place(tenantId);
  await world.store.noteUnhealthy(cell.id, tenantId, world.deps.clock.now(), {
    zone: 'us-east-1a',
    confirmed,
  });
}

async function enqueue(tenantId: string, urgency: QueueEntry['urgency'], seconds: number, more = {}) {
  await (urgency === 'repair' ? fail(tenantId) : place(tenantId));
  await world.store.noteQueued(cell.id, tenantId, {
    urgency,
    reason: 'why',
    startsAt: inSeconds(seconds),
    ...more,
  });
}

test('an empty queue has no estimates', async () => {
  expect(await queue()).toEqual({
    repairs: { inProgress: 0, waiting: 0, unconfirmed: 0, estimatedEndAt: null },
    planned: { waiting: 0, scheduled: 0, estimatedEndAt: null, lastScheduledAt: null },
    next: [],
  });
});

test('repairs come first, and planned work is estimated from the last turn of a repair', async () => {
  await enqueue('later', 'planned', 86_400, { costMs: 2000, lastStartsAt: inSeconds(200_000) });
  await enqueue('due', 'planned', -60, { costMs: 3000 });
  await enqueue('second', 'repair', 300);
  await enqueue('first', 'repair', 10);
  await enqueue('started', 'repair', -5);
  await fail('unqueued');
  const { repairs, planned, next } = await queue();
  expect(repairs).toEqual({ inProgress: 2, waiting: 2, unconfirmed: 0, estimatedEndAt: inSeconds(420) });
  expect(planned).toEqual({
    waiting: 1,
    scheduled: 1,
    estimatedEndAt: inSeconds(423),
    lastScheduledAt: inSeconds(200_000),
  });
  expect(next).toMatchObject(
    ['first', 'second', 'due', 'later'].map((tenantId) => ({ tenantId, cell: cell.id })),
  );
});

test('unconfirmed failures get no estimate until their zone is evacuated', async () => {
  await fail('acme', false);
  expect((await queue()).repairs).toMatchObject({ inProgress: 0, unconfirmed: 1, estimatedEndAt: null });
  await world.send('POST', '/v1/fleet/zones/us-east-1a/evacuate');
  expect((await queue()).repairs).toMatchObject({
    inProgress: 1,
    unconfirmed: 0,
    estimatedEndAt: inSeconds(120),
  });
});

test('deleted tenants are left out', async () => {
  await enqueue('constructor', 'repair', 10);
  await world.store.releaseCell(cell.id, 'constructor');
  expect(await queue()).toMatchObject({ repairs: { inProgress: 0, waiting: 0 }, next: [] });
});

test('5,000 queued tenants in 20 cells take one query per cell, no tenant record, and a short response', async () => {
  const cells = Array.from({ length: 20 }, (_, index) => ({ ...cell, id: `c${index}` }));
  world = createWorld({ cells });
  for (let index = 0; index < 5000; index++) {
    const [id, tenantId] = [`c${index % 20}`, `t${index}`];
    await place(tenantId, id);
    await world.store.noteQueued(id, tenantId, {
      urgency: 'repair',
      reason: 'lost',
      startsAt: inSeconds(index + 1),
    });
  }
  const [queries, gets] = [vi.spyOn(world.store, 'queuedTenants'), vi.spyOn(world.store, 'get')];
  expect(await queue()).toMatchObject({
    repairs: { waiting: 5000, estimatedEndAt: inSeconds(5120) },
    next: Array.from({ length: 10 }, (_, index) => ({ tenantId: `t${index}`, cell: `c${index}` })),
  });
  expect([queries.mock.calls.length, gets.mock.calls.length]).toEqual([20, 0]);
});
