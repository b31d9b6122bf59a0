import { describe, expect, test } from 'vitest';
import { ControlPlaneError } from '../../../../contracts/lib/errors.ts';
import type { Raft } from '../../../fakes/sim/raft.ts';
import { problemsOf, type World } from '../../../fakes/sim/world.ts';
import { healed, record, started, told } from './world.ts';

const elsewhere = 'https://10.9.9.9:2380';
const clusterOf = (world: World): Raft => world.members.rafts.at(-1)!;
const revisionOf = ({ baseRevision, disks }: Raft): number =>
  baseRevision + Math.max(...[...disks.values()].map(({ writes }) => writes));

/** A client calls `etcdctl member add`; a nanny reports it. */
async function add(world: World, peerUrl: string, as: 'learner' | 'voter'): Promise<string> {
  const cluster = clusterOf(world);
  const etcdId = cluster.addByHand(cluster.leader!, peerUrl, as === 'learner');
  await world.members.report(world.ecs.alive('acme')[0]!.memberName);
  return etcdId;
}
const isOut = (world: World, etcdId: string) => () => !clusterOf(world).newest().has(etcdId);

describe.each([1, 3, 5] as const)('a client adds a member to a cluster of %i', (members) => {
  test('as a learner: a condition names it within a minute, and it is removed again without other changes', async () => {
    const world = await started({}, { members });
    const before = Object.keys((await record(world)).members);
    const etcdId = await add(world, elsewhere, 'learner');
    expect(await world.until(isOut(world, etcdId), 60)).toBe(true);
    await world.until(healed(world), 60);
    expect(await problemsOf(world, 'acme')).toEqual([]);
    expect(Object.keys((await record(world)).members)).toEqual(before);
    const line = (await told(world)).find((message) => message.startsWith('MembersKnown is False'));
    expect(line).toContain(`a learner that never started (${etcdId}, ${elsewhere})`);
  });
});

test.each([3, 5] as const)(
  'a client adds a voter to a cluster of %i: it is removed again',
  async (members) => {
    const world = await started({}, { members });
    const etcdId = await add(world, elsewhere, 'voter');
    expect(await world.until(isOut(world, etcdId), 60)).toBe(true);
    await world.until(healed(world), 60);
    expect(await problemsOf(world, 'acme')).toEqual([]);
  },
);

test('a member that is lost while a client’s learner is on the member list is replaced', async () => {
  const world = await started();
  const lost = world.ecs.alive('acme')[0]!;
  const etcdId = await add(world, elsewhere, 'learner');
  world.ecs.end(lost, 'Host is gone');
  await world.settle(1);
  await world.until(healed(world), 120);
  expect(await problemsOf(world, 'acme')).toEqual([]);
  expect(Object.keys((await record(world)).members)).not.toContain(lost.memberName);
  expect(clusterOf(world).newest().has(etcdId)).toBe(false);
});

test.each([
  ['one member', 1, 0],
  ['three members, one of which is lost at the same time', 3, 1],
] as const)(
  'a client adds a voter, and quorum is lost in a cluster of %s: it serves again with all data',
  async (_name, members, lose) => {
    const world = await started({}, { members });
    const old = clusterOf(world);
    world.members.reach(5_000);
    await add(world, elsewhere, 'voter');
    for (const task of world.ecs.alive('acme').slice(0, lose)) world.ecs.end(task, 'Host is gone');
    expect(await world.until(() => old.leader === undefined, 1)).toBe(true);
    await world.settle(1);
    await world.until(healed(world), 300);
    expect(await problemsOf(world, 'acme')).toEqual([]);
    const tenant = await record(world);
    expect(tenant.incarnation.number).toBe(2);
    expect(world.members.rafts).toHaveLength(2);
    // Revisions that clients saw in the old incarnation are never reused: the new one begins a billion higher.
    expect(revisionOf(clusterOf(world))).toBe(1_000_005_000);
    expect((await told(world)).join('\n')).toContain(
      'etcd is waiting for the vote of a voting member that never started',
    );
  },
);

test.each(['ebs', 'ephemeral'] as const)(
  'a client adds a voter to a cluster of one, whose etcd then restarts: the cluster serves again without that voter (%s)',
  async (volume) => {
    const world = await started({}, { members: 1, volume });
    const old = clusterOf(world);
    const [name] = Object.keys((await record(world)).members);
    world.members.reach(5_000);
    await add(world, elsewhere, 'voter');
    world.members.setState(name!, 'starting', true);
    await world.settle(1);
    await world.until(healed(world), 120);
    expect(await problemsOf(world, 'acme')).toEqual([]);
    const tenant = await record(world);
    expect([tenant.incarnation.number, Object.keys(tenant.members)]).toEqual([1, [name]]);
    expect([old.newest().size, revisionOf(old)]).toEqual([1, 5_000]);
    expect((await told(world)).join('\n')).toMatch(
      /removes \w+ from the member list on its own disk.*a client has added a voting member/,
    );
  },
);

/** A client calls `etcdctl member remove`: the member's etcd exits by itself, and its nanny reports that. */
async function remove(world: World, name: string): Promise<void> {
  const cluster = clusterOf(world);
  const member = (await record(world)).members[name]!;
  cluster.remove(cluster.leader!, 'etcdId' in member ? member.etcdId! : '');
  world.members.setState(name, 'removed');
  await world.members.report(name);
}

test.each([
  ['one of three', 3, 1],
  ['two of five', 5, 2],
] as const)('a client removes %s: new members replace them', async (_name, members, gone) => {
  const world = await started({}, { members });
  const victims = Object.keys((await record(world)).members).slice(0, gone);
  for (const name of victims) await remove(world, name);
  await world.settle(1);
  await world.until(healed(world), 200);
  expect(await problemsOf(world, 'acme')).toEqual([]);
  const after = await record(world);
  expect(after.incarnation.number).toBe(1);
  expect(Object.keys(after.members).filter((name) => victims.includes(name))).toEqual([]);
});

test.each(['learner', 'voter'] as const)(
  'a client removes a member and adds it again at the same address, as a %s: a new member replaces it',
  async (as) => {
    const world = await started();
    const [victim] = Object.values((await record(world)).members);
    await remove(world, victim!.name);
    const cluster = clusterOf(world);
    const own = `https://${'ip' in victim! ? victim.ip : ''}:2380`;
    const etcdId = cluster.addByHand(cluster.leader!, own, as === 'learner');
    await world.settle(1);
    await world.until(healed(world), 200);
    expect(await problemsOf(world, 'acme')).toEqual([]);
    expect(clusterOf(world).newest().has(etcdId)).toBe(false);
    expect(clusterOf(world).newest().size).toBe(3);
    expect((await record(world)).incarnation.number).toBe(1);
  },
);

test('a client adds a removed member again while its replacement joins: the entry of the client is removed first', async () => {
  const world = await started();
  const [victim] = Object.values((await record(world)).members);
  await remove(world, victim!.name);
  const isJoined = async () =>
    Object.values((await record(world)).members).some(({ state }) => state === 'joined');
  expect(await world.until(isJoined, 60)).toBe(true);
  const cluster = clusterOf(world);
  const own = `https://${'ip' in victim! ? victim.ip : ''}:2380`;
  const etcdId = cluster.addByHand(cluster.leader!, own, false);
  await world.until(healed(world), 200);
  expect(await problemsOf(world, 'acme')).toEqual([]);
  expect(clusterOf(world).newest().has(etcdId)).toBe(false);
});

test.each([1, 3] as const)(
  'a client changes a peer URL in a cluster of %i: it is changed back',
  async (members) => {
    const world = await started({}, { members });
    const before = Object.keys((await record(world)).members);
    const cluster = clusterOf(world);
    const { etcdId, peerUrl: own } = [...cluster.newest().values()][0]!;
    cluster.update(cluster.leader!, etcdId, elsewhere);
    await world.members.report(before[0]!);
    expect(await world.until(() => cluster.newest().get(etcdId)?.peerUrl === own, 60)).toBe(true);
    await world.until(healed(world), 60);
    expect(await problemsOf(world, 'acme')).toEqual([]);
    expect(Object.keys((await record(world)).members)).toEqual(before);
    expect((await told(world)).join('\n')).toContain(`${before[0]} to ${elsewhere}`);
  },
);

test.each([
  ['to others', (urls: string[]) => urls.map((_, index) => `https://10.9.9.${index}:2380`)],
  ['to each other’s', (urls: string[]) => [...urls.slice(1), urls[0]!]],
] as const)(
  'a client changes the peer URLs of all members at once, %s: all are changed back',
  async (_name, change) => {
    const world = await started();
    const before = Object.keys((await record(world)).members);
    const cluster = clusterOf(world);
    const entries = () => [...cluster.newest().values()];
    const own = entries().map(({ peerUrl }) => peerUrl);
    // etcd refuses an address that another member has, so members exchange addresses by way of unused ones.
    for (const urls of [own.map((_, index) => `https://10.8.8.${index}:2380`), change(own)]) {
      for (const [index, { etcdId }] of entries().entries())
        cluster.update(cluster.leader!, etcdId, urls[index]!);
    }
    await world.members.report(before[0]!);
    const isBack = () => entries().every(({ peerUrl }, index) => peerUrl === own[index]);
    expect(await world.until(isBack, 60)).toBe(true);
    await world.until(healed(world), 60);
    expect(await problemsOf(world, 'acme')).toEqual([]);
    expect(Object.keys((await record(world)).members)).toEqual(before);
    const line = (await told(world)).find((message) => message.startsWith('MembersKnown is False'));
    for (const name of before) expect(line).toContain(`the peer URL of ${name}`);
  },
);

test('a member whose peer URL cannot be changed back is replaced', async () => {
  const world = await started();
  const [victim] = Object.keys((await record(world)).members);
  world.members.updateMember = async () => {
    throw new ControlPlaneError('peer-url-exists', 'Another member has that URL.');
  };
  const member = (await record(world)).members[victim!]!;
  const cluster = clusterOf(world);
  cluster.update(cluster.leader!, 'etcdId' in member ? member.etcdId! : '', elsewhere);
  await world.members.report(victim!);
  await world.until(async () => (await record(world)).members[victim!] === undefined, 60);
  await world.until(healed(world), 200);
  expect(await problemsOf(world, 'acme')).toEqual([]);
  expect(Object.keys((await record(world)).members)).not.toContain(victim);
});

test('an unknown member that runs in a task of the tenant is not removed', async () => {
  const world = await started();
  world.ecs.onRunning = () => undefined;
  const stray = await world.ecs.launch({
    cell: world.cell,
    tenantId: 'acme',
    memberName: 'mzzzzzzzz',
    zone: 'us-east-1a',
    size: 'small',
    storageGiB: 21,
    volume: 'ephemeral',
  });
  await world.settle(5);
  const { ip } = world.ecs.tasks.get(stray.taskArn)!;
  const etcdId = await add(world, `https://${ip}:2380`, 'learner');
  await world.settle(300);
  expect(clusterOf(world).newest().has(etcdId)).toBe(true);
  const { items } = await world.store.listOperations('acme', { limit: 1 });
  expect(items[0]?.message).toContain('runs at its address');
});
