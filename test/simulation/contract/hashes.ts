import { expect, test } from 'vitest';
import { fence, firstWrites, outcomeOf } from './operator.ts';
import type { Scene } from './scene.ts';
import type { Member } from './testbed.ts';

export function hashes(scene: Scene): void {
  let members: Member[];
  const revision = 1 + firstWrites;

  async function hashesAt(at: number): Promise<number[]> {
    const found: number[] = [];
    for (const member of members) found.push((await scene.operator.hashOf(member, at)).hash);
    return found;
  }

  test('all members have the same hash at a revision, and another one at another revision', async () => {
    members = await scene.operator.found(3);
    const [now, before] = [await hashesAt(revision), await hashesAt(revision - 1)];
    expect([new Set(now).size, new Set(before).size]).toEqual([1, 1]);
    expect(now[0]).not.toBe(before[0]);
  });

  // `hashByRev` in storage/mvcc/kvstore.go.
  test('there is no hash of a future or a compacted revision', async () => {
    const { nannies } = scene;
    const [leader] = members;
    await nannies.compact(leader, fence, 10);
    expect({
      future: await outcomeOf(nannies.hashKv(leader, revision + 1)),
      compacted: await outcomeOf(nannies.hashKv(leader, 9)),
    }).toEqual({ future: 'retry: future-revision', compacted: 'refused: compacted' });
    expect(await nannies.hashKv(leader, revision)).toMatchObject({
      hashRevision: revision,
      compactRevision: 10,
    });
  });

  test('a damaged member keeps serving, and only its hash differs', async () => {
    const { bed, operator } = scene;
    await operator.until('the compaction', async () => new Set(await hashesAt(revision)).size === 1);
    const [intact] = await hashesAt(revision);
    await bed.damage(members[2]!);
    const [first, second, third] = await hashesAt(revision);
    expect([first, second]).toEqual([intact, intact]);
    expect(third).not.toBe(intact);
    expect(await bed.write(members[2]!)).toBe(true);
  });

  // `InitialCheck` in etcdserver/corrupt.go fails on any peer with another hash. It does not look for a majority.
  test('an intact member that restarts next to a damaged one refuses to start', async () => {
    const { bed, operator } = scene;
    const intact = members[1]!;
    await hashesAt(revision + 1);
    await bed.restart(intact);
    const { etcd } = await operator.seen(intact, (s) => ['data-lost', 'ready'].includes(s.etcd.state));
    expect(etcd.state).toBe('data-lost');
    expect(etcd.lastExit!.reason).toContain('the data differs from that of the other members');
  });

  test('its nanny reports the hashes that its etcd would, up to the end of its database', async () => {
    const { nannies } = scene;
    const [running, refusing] = members;
    const last = (await nannies.status(refusing)).refusing.revision;
    expect(last).toBeGreaterThanOrEqual(revision);
    for (const at of [last, revision - 1])
      expect(await nannies.hashKv(running, at)).toMatchObject(await nannies.hashKv(refusing, at));
    for (const at of [9, last + 1])
      expect(await outcomeOf(nannies.hashKv(refusing, at))).toBe('refused: no-such-revision');
  });

  test('a damaged member that restarts next to an intact one refuses to start', async () => {
    const { bed, operator } = scene;
    const damaged = members[2]!;
    await bed.restart(damaged);
    const { etcd } = await operator.seen(damaged, (s) => ['data-lost', 'ready'].includes(s.etcd.state));
    expect(etcd.state).toBe('data-lost');
  });

  test('such a member still has a log, and a disk that a worker reads', async () => {
    const { bed, nannies } = scene;
    const damaged = members[2]!;
    expect(await outcomeOf(nannies.log(damaged))).toBe('ok');
    await bed.kill(damaged);
    expect(await bed.work(damaged)).toMatchObject({ state: 'done', result: { revision: revision + 1 } });
  });

  test('without a seal, it saves its whole log, and builds a new cluster from it', async () => {
    const { bed, operator } = scene;
    const intact = members[1]!;
    expect(await operator.snapshot(intact)).toMatchObject({ state: 'done', revision: revision + 1 });
    expect(await operator.reseed(intact)).toMatchObject({ state: 'done', seed: { revision: revision + 1 } });
    expect((await operator.startSeed(intact)).refusing).toBeUndefined();
    expect(await bed.isIntact(intact)).toBe(true);
    await operator.write(intact);
  });
}
