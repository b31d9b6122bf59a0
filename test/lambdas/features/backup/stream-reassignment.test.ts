import { expect, test } from 'vitest';
import { TransientError } from '../../../../contracts/lib/errors.ts';
import type { TenantSpec } from '../../../../contracts/spec/spec.ts';
import { untilHealthy, World } from '../../../fakes/sim/world.ts';

const record = async (world: World) => (await world.store.get('acme'))!;
const warnings = async (world: World) =>
  (await world.store.listEvents('acme', { limit: 1_000 })).items
    .map(({ message }) => message)
    .filter((message) => message.startsWith('BackupFresh is False'));

/** A tenant whose record is almost two minutes behind its change stream. */
async function shipping(members: TenantSpec['members']): Promise<World> {
  const world = new World();
  await world.createTenant('acme', { members });
  await untilHealthy(world, 'acme');
  await world.settle(180);
  const { askedAt } = (await record(world)).backups!.holder!;
  await world.until(async () => (await record(world)).backups!.holder!.askedAt !== askedAt);
  await world.settle(100);
  return world;
}

test.each([
  ['resize', 1, { size: 'medium' }],
  ['resize', 3, { size: 'medium' }],
  ['scale', 3, { members: 1 }],
] as const)(
  'a %s of %i members reassigns the stream before its member leaves',
  async (kind, members, spec) => {
    const world = await shipping(members);
    await world.changeSpec('acme', kind, spec);
    const orphaned: string[] = [];
    const isDone = await world.until(async () => {
      const { backups, members: all, operation } = await record(world);
      if (all[backups!.holder!.member]?.state !== 'voting') orphaned.push(backups!.holder!.member);
      return operation === undefined;
    }, 3_600);
    await world.settle(240);
    expect([isDone, [...new Set(orphaned)], await warnings(world)]).toEqual([true, [], []]);
  },
);

test('a successor that does not take the order holds up no removal, and is ordered again', async () => {
  const world = await shipping(1);
  const order = world.members.shipping.order.bind(world.members.shipping);
  world.members.shipping.order = () => {
    throw new TransientError('the nanny does not answer');
  };
  await world.changeSpec('acme', 'resize', { size: 'medium' });
  expect(await world.until(async () => (await record(world)).operation === undefined)).toBe(true);
  world.members.shipping.order = order;
  await world.settle(240);
  const [successor] = Object.keys((await record(world)).members);
  expect(world.members.shipping.orders.get(successor!)).toMatchObject({ ship: true });
});

test('the loss of the shipping member is not reported as a loss of the writes that it has shipped', async () => {
  const world = await shipping(3);
  const { member } = (await record(world)).backups!.holder!;
  world.ecs.end(
    world.ecs.alive('acme').find(({ memberName }) => memberName === member)!,
    'Host EC2 terminated',
  );
  await world.settle(400);
  expect(await warnings(world)).toEqual([]);
  expect((await record(world)).status.conditions).toContainEqual(
    expect.objectContaining({ type: 'BackupFresh', status: 'True' }),
  );
});

test('the backup function leaves a successor alone whose order is not on record yet', async () => {
  const world = await shipping(1);
  const backup = world.members.backup.bind(world.members);
  const keptShipping = [];
  world.members.backup = async (target, fence, request) => {
    const answer = await backup(target, fence, request);
    if (!request.ship) return answer;
    await world.dispatcher.enqueue('acme', 'backup');
    await world.clock.sleep(3_000);
    const { name } = Object.values((await record(world)).members).find(({ ip }) => ip === target.ip);
    keptShipping.push(world.members.shipping.orders.get(name)?.ship === true);
    return answer;
  };
  await world.changeSpec('acme', 'resize', { size: 'medium' });
  await world.until(async () => (await record(world)).operation === undefined, 3_600);
  expect(keptShipping).toEqual([true]);
});
