import { describe, expect, test } from 'vitest';
import { ControlPlaneError } from '../../../../contracts/lib/errors.ts';
import { updateTenant } from '../../../../lambdas/engine/update-tenant.ts';
import { maxRevoked } from '../../../../lambdas/model/record/certificates.ts';
import type { TenantRecord } from '../../../../lambdas/model/record/tenant.ts';
import type { World } from '../../../fakes/sim/world.ts';
import { apiOver } from '../../api/over-world.ts';
import { created, settled, stepsOf } from '../membership/support.ts';

const hour = 3_600_000;
const record = async (world: World): Promise<TenantRecord> => (await world.store.get('acme'))!;

const withdrawn = (world: World, number = 1, lifeMs = 24 * hour) => ({
  number,
  since: world.clock.now().toISOString(),
  certificates: { '5f': new Date(world.clock.now().getTime() + lifeMs).toISOString() },
});

/** Revokes a certificate as the API does. */
async function ask(world: World): Promise<string> {
  const { pki } = await record(world);
  return world.changeSpec('acme', 'withdraw', {}, { pki: { ...pki!, revoked: withdrawn(world) } });
}

const nannies = (world: World) =>
  world.ecs.alive('acme').map(({ memberName }) => world.members.members.get(memberName)?.certificates);
const refusing = (world: World) => nannies(world).map((nanny) => nanny?.withdrawn?.serialNumbers);
const met = (world: World) => nannies(world).map((nanny) => nanny?.status.withdrawn?.met);
const messages = async (world: World): Promise<string[]> =>
  (await world.store.listEvents('acme', { limit: 500 })).items.map(({ message }) => message);

describe('a revoked client certificate', () => {
  test.each([1, 3, 5] as const)(
    'is refused by each of %i members, and each etcd is restarted once, the leader last',
    async (members) => {
      const world = await created({}, { members });
      await world.settle(20 * 60);
      const tasks = world.ecs.alive('acme').map(({ taskArn }) => taskArn);
      await ask(world);
      expect(await settled(world)).toEqual([]);
      expect(refusing(world)).toEqual(Array(members).fill(['5f']));
      expect(met(world)).toEqual(Array(members).fill(1));
      const steps = await stepsOf(world, 'withdraw');
      expect(steps.filter((step) => step === 'end-connections')).toHaveLength(members);
      expect(steps.filter((step) => step === 'move-leadership')).toHaveLength(members === 1 ? 0 : 1);
      expect(world.ecs.alive('acme').map(({ taskArn }) => taskArn)).toEqual(tasks);
    },
  );

  test('takes each member of a large database out of DNS for its restart, and puts it back', async () => {
    const world = await created({ dataBytes: 2 ** 30 });
    await world.settle(20 * 60);
    await ask(world);
    await world.settle(300);
    expect(await settled(world)).toEqual([]);
    const steps = (await stepsOf(world, 'withdraw')).filter((step) => /names|connections/.test(step));
    const once = steps.filter((step, n) => step !== steps[n - 1]);
    expect(once).toEqual(Array(3).fill(['deregister-names', 'end-connections', 'register-names']).flat());
  });

  test('is refused within seconds while another operation is running', async () => {
    const world = await created();
    await world.changeSpec('acme', 'resize', { size: 'medium' });
    const voters = refusing(world).length;
    await updateTenant(world, await record(world), (stored) => ({
      ...stored,
      pki: { ...stored.pki!, revoked: withdrawn(world) },
    }));
    await world.dispatcher.enqueue('acme', 'sweep');
    const all = () => refusing(world).filter((list) => list?.includes('5f')).length >= voters;
    expect(await world.until(all, 5)).toBe(true);
    expect((await record(world)).operation?.kind).toBe('resize');
    expect(await settled(world, 1_800)).toEqual([]);
    // Members that were launched since then refuse it from their start.
    expect(refusing(world)).toEqual(Array(3).fill(['5f']));
    expect(await messages(world)).toContainEqual(
      expect.stringMatching(/^New connections with a revoked certificate are refused by m/),
    );
  });

  test('is refused while automation is paused too, and the pause stays', async () => {
    const world = await created();
    await world.settle(20 * 60);
    await updateTenant(world, await record(world), (stored) => ({
      ...stored,
      paused: { since: world.clock.now().toISOString(), by: 'a person', reason: 'a test' },
    }));
    await ask(world);
    expect(await world.until(async () => (await record(world)).operation === undefined, 300)).toBe(true);
    expect(met(world)).toEqual([1, 1, 1]);
    expect((await record(world)).paused?.by).toBe('a person');
  });

  test('is removed from the record when it has expired', async () => {
    const world = await created();
    await updateTenant(world, await record(world), (stored) => ({
      ...stored,
      pki: { ...stored.pki!, revoked: withdrawn(world, 7, hour) },
    }));
    await world.settle(1.2 * 3_600);
    expect((await record(world)).pki!.revoked).toMatchObject({ number: 7, certificates: {} });
  });
});

describe('the copy of a revocation in the bucket', () => {
  async function withApi() {
    const world = await created();
    const api = await apiOver(world);
    await world.settle(130);
    const revokeNew = async (user: string) => {
      await api.send('POST', '/credentials', { user });
      return api.send('POST', '/credentials/withdraw', { user });
    };
    const succeeds = async ({ body }, seconds: number) => {
      const state = async () => (await world.store.getOperation('acme', body.operation.operationId))?.state;
      return world.until(async () => (await state()) === 'succeeded', seconds);
    };
    return { world, api, revokeNew, succeeds };
  }

  test('is requested again if it could not be written', async () => {
    const { world, revokeNew, succeeds } = await withApi();
    const { descriptors } = world.control;
    const put = descriptors.put;
    descriptors.put = () => Promise.reject(new ControlPlaneError('conflict', 'another writer was first'));
    const answer = await revokeNew('alice');
    expect(await succeeds(answer, 20)).toBe(false);
    descriptors.put = put;
    expect(await succeeds(answer, 45)).toBe(true);
  });

  test('does not fill the list again after a rotation, if the record is older than the copy', async () => {
    const { world, api, revokeNew, succeeds } = await withApi();
    const end = new Date(world.clock.now().getTime() + 24 * hour).toISOString();
    const many = Array.from({ length: maxRevoked }, (_, index) => [(index + 4096).toString(16), end]);
    const revoked = { ...withdrawn(world), certificates: Object.fromEntries(many) };
    const older = await record(world);
    await world.dispatcher.enqueue('acme', 'backup');
    await api.send('POST', '/credentials', { user: 'early' });
    await world.settle(130);
    world.store.overwrite('acme', { ...older, pki: { ...older.pki!, revoked } });
    await world.settle(2);
    expect((await revokeNew('alice')).status).toBe(409);
    expect(await succeeds(await api.send('POST', '/ca/rotate', { retireOldNow: true }), 300)).toBe(true);
    expect((await revokeNew('bob')).status).toBe(202);
  });
});
