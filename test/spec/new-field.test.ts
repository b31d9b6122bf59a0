import { expect, test, vi } from 'vitest';
import { tenantRecordSchema } from '../../lambdas/model/record/tenant.ts';
import type { World } from '../fakes/sim/world.ts';
import { created, settled } from '../lambdas/features/membership/support.ts';

/** Declares one more etcd flag, as docs/development/add-a-spec-field.md says, and changes nothing else. */
vi.mock('../../contracts/spec/etcd-fields.ts', async (original) => {
  const z = await import('zod');
  const { field } = await import('../../contracts/spec/spec-field.ts');
  const actual = await original<typeof import('../../contracts/spec/etcd-fields.ts')>();
  const exampleSeconds = field(z.int().min(1).max(60), {
    default: 7,
    change: 'resize',
    etcdFlags: (seconds) => [`--example-timeout=${seconds}s`],
    about: 'An example.',
    flags: [{ flag: '--example <time>', form: 'seconds', help: 'an example', label: 'Example (seconds)' }],
    line: 'Requests',
    show: (seconds) => `example ${seconds} s`,
  });
  return { ...actual, etcdFields: { ...actual.etcdFields, exampleSeconds } };
});

const namesOf = async (world: World): Promise<string[]> =>
  Object.keys((await world.store.get('acme'))!.members);

const exampleFlagsOf = (world: World, names: readonly string[]) =>
  names.flatMap((name) =>
    world.members.members.get(name)!.boot!.arguments.filter((flag) => flag.startsWith('--example')),
  );

/** A tenant of three members, whose record is as a release without the field stored it. */
async function createdBeforeTheField(): Promise<World> {
  const world = await created();
  const tenant = (await world.store.get('acme'))!;
  const older = JSON.stringify(tenant, (key, value) => (key === 'exampleSeconds' ? undefined : value));
  const { recordVersion } = tenant;
  const read = tenantRecordSchema.parse(JSON.parse(older));
  await world.store.save({ ...read, recordVersion: recordVersion + 1 }, recordVersion);
  return world;
}

test('a scale keeps the members from before a field, and new members get its default', async () => {
  const world = await createdBeforeTheField();
  const before = await namesOf(world);
  await world.changeSpec('acme', 'scale', { members: 5 });
  expect(await settled(world)).toEqual([]);
  const after = await namesOf(world);
  expect(after).toEqual(expect.arrayContaining(before));
  expect(world.ecs.tasks.size).toBe(5);
  const added = after.filter((name) => !before.includes(name));
  expect(exampleFlagsOf(world, added)).toEqual(Array(2).fill('--example-timeout=7s'));
});

test('another value replaces the members from before a field, and etcd gets its flag', async () => {
  const world = await createdBeforeTheField();
  await world.changeSpec('acme', 'resize', { exampleSeconds: 30 } as object);
  expect(await settled(world)).toEqual([]);
  expect(world.ecs.tasks.size).toBe(6);
  expect(exampleFlagsOf(world, await namesOf(world))).toEqual(Array(3).fill('--example-timeout=30s'));
});
