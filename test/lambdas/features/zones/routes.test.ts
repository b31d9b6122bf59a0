import { beforeEach, expect, test, vi } from 'vitest';
import { callerArn, cell, createWorld, type World } from '../../api/world.ts';

let world: World;
beforeEach(() => {
  world = createWorld();
});

const path = '/v1/fleet/zones';
const post = (zone: string, verb: string, body?: object) =>
  world.send('POST', `${path}/${zone}/${verb}`, body);
const zones = async () => (await world.send('GET', path)).body.items;
const now = () => world.deps.clock.now().toISOString();
const outage = (zone: string) =>
  ({
    recordVersion: 1,
    zone,
    state: 'outage',
    since: now(),
    until: now(),
    by: 'etcd-nanny',
    reason: 'storm',
  }) as const;

async function fail(zone: string, confirmations: readonly boolean[]): Promise<void> {
  for (const [index, confirmed] of confirmations.entries()) {
    await world.store.reserveCell(cell.id, `t${index}`, { members: 3, at: now() }, 10);
    await world.store.noteUnhealthy(cell.id, `t${index}`, world.deps.clock.now(), { zone, confirmed });
  }
}

test('lists each zone with its state and failures', async () => {
  await fail('us-east-1b', [true, true, false]);
  await world.store.saveZoneClosure(outage('us-east-1b'), 0);
  expect(await zones()).toMatchObject([
    { zone: 'us-east-1a', state: 'open', since: null, failed: 0, confirmed: 0 },
    { zone: 'us-east-1b', state: 'outage', by: 'etcd-nanny', reason: 'storm', failed: 3, confirmed: 2 },
    { zone: 'us-east-1c', state: 'open' },
  ]);
});

test('an evacuation lasts until it is resumed, and repeating either request changes nothing', async () => {
  const first = await post('us-east-1a', 'evacuate', { reason: 'packet loss' });
  expect(first).toMatchObject({
    status: 202,
    body: { state: 'evacuating', by: callerArn, reason: 'packet loss' },
  });
  world.advance(60_000);
  expect(await post('us-east-1a', 'evacuate')).toMatchObject({ status: 200, body: first.body });
  expect((await post('us-east-1b', 'resume')).status).toBe(200);
  expect((await zones())[0]).toEqual(first.body);
  expect((await post('us-east-1a', 'resume')).status).toBe(202);
  expect((await post('us-east-1a', 'resume')).status).toBe(200);
  expect(await world.store.getZoneClosure()).toMatchObject({ recordVersion: 2, state: 'open', since: now() });
});

test.each([
  ['evacuate', 'evacuating'],
  ['resume', 'open'],
])('%s replaces an outage and its end time', async (verb, state) => {
  await fail('us-east-1a', [true, true, true]);
  await world.store.saveZoneClosure(outage('us-east-1a'), 0);
  expect((await post('us-east-1a', verb)).body).toMatchObject({ state, until: null });
});

test.each(['US-EAST-1B', 'useast1b', 'us_east_1b', '1b', 'B'])('accepts the zone as %s', async (typed) => {
  expect((await post(typed, 'evacuate')).body.zone).toBe('us-east-1b');
});

test.each(['us-east-1d', 'us-west-1a', 'us-east-1', '2a', '-', 'use1-az1'])(
  'refuses %s and names the zones',
  async (typed) => {
    const { status, body } = await post(typed, 'evacuate');
    expect([status, body.detail]).toEqual([
      404,
      expect.stringContaining('us-east-1a, us-east-1b, us-east-1c'),
    ]);
    expect(body.detail.includes('--zone-ids use1-az1')).toBe(typed === 'use1-az1');
  },
);

test('refuses a second closed zone, even if the sweep closes the first during the request', async () => {
  const save = world.store.saveZoneClosure.bind(world.store);
  vi.spyOn(world.store, 'saveZoneClosure').mockImplementationOnce(async (next, version) => {
    await save(outage('us-east-1c'), 0);
    await save(next, version);
  });
  const { status, body } = await post('us-east-1a', 'evacuate');
  expect([status, body.code]).toEqual([409, 'other-zone-out']);
  expect(body.detail).toMatch(/need two zones.*nanny zone resume us-east-1c/);
  expect(await world.store.getZoneClosure()).toEqual(outage('us-east-1c'));
});

test('during a storm in one zone, only that zone can be evacuated', async () => {
  await fail('us-east-1b', [false, false, false]);
  const { status, body } = await post('us-east-1a', 'evacuate');
  expect([status, body.detail]).toEqual([409, expect.stringMatching(/3 of 3 tenants .* in us-east-1b/)]);
  expect((await post('us-east-1b', 'evacuate')).status).toBe(202);
});

test('a single failure in another zone does not prevent an evacuation', async () => {
  await fail('us-east-1b', [true]);
  expect((await post('us-east-1a', 'evacuate')).status).toBe(202);
});

test('a closed zone that no cell uses any more can be resumed', async () => {
  await world.store.saveZoneClosure(outage('us-east-1f'), 0);
  expect((await post('us-east-1f', 'resume')).status).toBe(202);
  expect(await zones()).toHaveLength(3);
});
