import { beforeEach, describe, expect, test, vi } from 'vitest';
import { TransientError } from '../../../../contracts/lib/errors.ts';
import { updateTenant } from '../../../../lambdas/engine/update-tenant.ts';
import type { World } from '../../../fakes/sim/world.ts';
import { problemsOf } from '../../../fakes/sim/world.ts';
import { apiOver } from '../../api/over-world.ts';
import { record, started, told } from '../repair/world.ts';

let world: World;
let api: Awaited<ReturnType<typeof apiOver>>;

const hour = 3_600;
/** The world begins on a Thursday at midnight, UTC. */
const maintenanceWindow = { days: ['thu' as const], start: '02:00', minutes: 120 };
const cancel = (operationId: string, reason?: string) =>
  api.send('POST', `/operations/${operationId}/cancel`, reason === undefined ? {} : { reason });
/** The tenant's problems after a cancellation. The failure of the operation is left out, because it was asked for. */
const left = async () =>
  (await problemsOf(world, 'acme')).filter((problem) => problem !== 'an operation has not succeeded');
const sizes = async () => Object.values((await record(world)).members).map(({ made }) => made?.size);

beforeEach(async () => {
  world = await started();
  api = await apiOver(world);
});

test('an operation that a rewound record has forgotten is reported as failed, and continues if the record is repaired', async () => {
  await api.ask('PATCH', '', { spec: { maintenanceWindow } });
  const before = await record(world);
  const operationId = await api.ask('PATCH', '', { spec: { size: 'medium' } });
  const states = async () => [
    (await api.send('GET', `/operations/${operationId}`)).body.state,
    (await api.send('GET', '/operations')).body.items[0].state,
  ];
  await world.settle(600);
  expect(await states()).toEqual(['pending', 'pending']);
  const correct = await record(world);

  world.store.overwrite('acme', before);
  expect(await states()).toEqual(['failed', 'failed']);
  world.store.overwrite('acme', correct);
  await world.settle(3 * hour);
  expect(await states()).toEqual(['succeeded', 'succeeded']);
});

describe('an operation that waits', () => {
  test.each([
    ['another certificate authority', 'POST', '/ca/rotate', {}],
    ['another size', 'PATCH', '', { spec: { size: 'medium', members: 5 } }],
    ['another version', 'PATCH', '', { spec: { version: '3.7' } }],
  ])(
    'for its window ends at once when it is cancelled, and the spec is as before: %s',
    async (_what, method, path, body) => {
      await api.ask('PATCH', '', { spec: { maintenanceWindow } });
      const before = (await api.send('GET', '')).body;
      const operationId = await api.ask(method, path, body);
      const { status, body: answer } = await cancel(operationId, 'not this week');
      expect(status).toBe(200);
      expect(answer.operation).toMatchObject({
        state: 'failed',
        message: 'Cancelled by arn:aws:iam::111122223333:user/paula: not this week',
      });
      expect(answer.tenant).toMatchObject({ operation: null, aside: [], spec: before.spec });
      expect(answer.tenant.observedGeneration).toBe(answer.tenant.generation);
      expect(answer.tenant.certificateAuthority.rotation).toBeNull();
      expect((await told(world)).at(-1)).toContain('not this week; it had not started');
      // Sent again: the same answer.
      expect((await cancel(operationId)).body.operation).toEqual(answer.operation);
      await world.settle(3 * hour);
      expect(await left()).toEqual([]);
      expect(await sizes()).toEqual(['small', 'small', 'small']);
    },
  );

  test('for quorum ends when it is cancelled, and so does its worker', async () => {
    await api.ended(await api.ask('POST', '/backups'));
    const drill = await api.ask('POST', '/drill');
    await world.until(async () => (await record(world)).work !== undefined, 60);
    expect((await cancel(drill)).status).toBe(200);
    await world.until(async () => (await left()).length === 0, 120);
    expect((await record(world)).work).toBeUndefined();
    expect(await left()).toEqual([]);
  });
});

describe('an operation that has begun', () => {
  test.each([
    ['a scale', { members: 5 }],
    ['a resize', { size: 'medium' }],
  ])('rolls back its changes when it is cancelled: %s', async (_what, spec) => {
    // Without this the fourth voter of a resize would be removed at once, and the test could not cancel while it is
    // there.
    const remove = vi.spyOn(world.members, 'removeMember');
    remove.mockRejectedValue(new TransientError('etcdserver: unhealthy cluster (unhealthy-cluster)'));
    const operationId = await api.ask('PATCH', '', { spec });
    await world.until(async () => Object.keys((await record(world)).members).length === 4, 600);
    await world.until(
      async () =>
        Object.values((await record(world)).members).filter(({ state }) => state === 'voting').length === 4,
      600,
    );
    const { status, body } = await cancel(operationId);
    remove.mockRestore();
    expect([status, body.operation.endedAt]).toEqual([202, undefined]);
    // The same request is not merged into the operation that is being cancelled.
    expect((await api.send('PATCH', '', { spec })).status).toBe(409);
    expect((await api.ended(operationId, 2 * hour)).message).toMatch(
      /^Cancelled by .*; the cluster is unchanged$/,
    );
    await world.settle(200);
    expect(await left()).toEqual([]);
    expect(await sizes()).toEqual(['small', 'small', 'small']);
  });

  test('and cannot continue for lack of capacity can be cancelled, and the next one may begin', async () => {
    world.ecs.isFull = true;
    const scale = await api.ask('PATCH', '', { spec: { members: 5 } });
    await world.settle(600);
    expect((await api.send('POST', '/ca/rotate', {})).body.detail).toContain('nanny cancel acme');
    await cancel(scale);
    expect((await api.ended(scale, hour)).state).toBe('failed');
    expect((await api.ended(await api.ask('POST', '/ca/rotate', {}))).state).toBe('succeeded');
  });

  test('a restore can be cancelled as long as the old cluster serves, and not after that', async () => {
    await api.ended(await api.ask('POST', '/backups'));
    const first = await api.ask('POST', '/restore', { to: 'newest' });
    await world.until(async () => (await record(world)).work !== undefined, 60);
    expect((await cancel(first)).status).toBe(202);
    expect((await api.ended(first)).message).toMatch(/^Cancelled by .*; the cluster is unchanged$/);
    expect((await record(world)).incarnation.number).toBe(1);
    const second = await api.ask('POST', '/restore', { to: 'newest' });
    await world.until(async () => (await record(world)).restore?.fencedAt !== undefined, 600);
    const { status, body } = await cancel(second);
    expect([status, body.code]).toEqual([409, 'not-cancellable']);
    expect(body.detail).toContain('The restore ends when the new cluster serves');
    expect((await api.ended(second)).state).toBe('succeeded');
  });

  test('an upgrade cannot be cancelled once members of both versions run', async () => {
    const patch = await api.ask('PATCH', '', { spec: { version: '3.7' } });
    await world.until(async () => Object.keys((await record(world)).members).length === 4, 600);
    const { status, body } = await cancel(patch);
    expect([status, body.code]).toEqual([409, 'not-cancellable']);
    expect(body.detail).toContain('The operation ends when all members match');
    expect((await api.ended(patch)).state).toBe('succeeded');
  });

  test('a rotation cannot be cancelled once members trust two CAs', async () => {
    const rotation = await api.ask('POST', '/ca/rotate', {});
    await world.until(async () => (await record(world)).pki?.rollover?.phase === 'trust', 600);
    expect((await cancel(rotation)).body.detail).toContain(
      'members already trust two certificate authorities',
    );
    expect((await api.ended(rotation)).state).toBe('succeeded');
  });
});

test('an ended operation, a repair, a deletion and an unknown operation are each refused with their own reason', async () => {
  const backup = await api.ask('POST', '/backups');
  await api.ended(backup);
  expect((await cancel(backup)).body).toMatchObject({ status: 409, code: 'conflict' });
  expect((await cancel('01J')).status).toBe(404);
  const [victim] = world.ecs.alive('acme');
  world.ecs.end(victim!, 'Host EC2 terminated');
  await world.until(async () => (await record(world)).remediation !== undefined);
  const { operationId } = (await record(world)).remediation!;
  await world.until(async () => (await world.store.getOperation('acme', operationId)) !== undefined);
  expect((await cancel(operationId)).body.detail).toContain('it is a repair');
  const deletion = await api.ask('DELETE', '');
  expect((await cancel(deletion)).body.detail).toContain('a deletion cannot be undone');
});

describe('past its time limit', () => {
  /** Makes the operation this many hours older. */
  const age = async (hours: number) => {
    const earlier = new Date(world.clock.now().getTime() - hours * hour * 1_000).toISOString();
    await updateTenant(world, await record(world), ({ operation, deferred, ...tenant }) => ({
      ...tenant,
      ...(operation && { operation: { ...operation, since: earlier } }),
      ...(deferred && { deferred: deferred.map((entry) => ({ ...entry, since: earlier })) }),
    }));
  };

  test('a scale that finds no capacity ends with that reason, and the next operation may begin', async () => {
    world.ecs.isFull = true;
    const scale = await api.ask('PATCH', '', { spec: { members: 5 } });
    await world.settle(300);
    await age(23);
    await world.settle(300);
    expect((await api.operation(scale)).endedAt).toBeUndefined();
    await age(25);
    const { state, message } = await api.ended(scale, hour);
    expect(state).toBe('failed');
    expect(message).toMatch(
      /^Given up after 24 hours: .*Capacity is unavailable.*; the cluster is unchanged$/,
    );
    expect((await told(world)).join('\n')).toContain('The scale ends. Given up after 24 hours');
    await world.settle(300);
    expect(await left()).toEqual([]);
  });

  test('a drill that waits for quorum ends', async () => {
    await api.ended(await api.ask('POST', '/backups'));
    await api.ask('PATCH', '', { spec: { recovery: 'approve' } });
    for (const task of world.ecs.alive('acme').slice(0, 2)) world.ecs.end(task, 'Host EC2 terminated');
    const drill = await api.ask('POST', '/drill');
    await world.settle(300);
    await age(13);
    expect(await api.ended(drill, 600)).toMatchObject({
      state: 'failed',
      message: expect.stringMatching(/^Given up after 12 hours/),
    });
  });
});
