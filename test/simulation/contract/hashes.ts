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
  test('an intact member that restarts next to a damaged one gives up its data', async () => {
    const { bed, operator } = scene;
    const intact = members[1]!;
    await hashesAt(revision + 1);
    await bed.restart(intact);
    const { etcd } = await operator.seen(intact, (s) => ['data-lost', 'ready'].includes(s.etcd.state));
    expect(etcd.state).toBe('data-lost');
    expect(etcd.lastExit!.reason).toContain('the data differs from that of the other members');
  });

  test('a damaged member that restarts next to an intact one gives up its data', async () => {
    const { bed, operator } = scene;
    const damaged = members[2]!;
    await bed.restart(damaged);
    const { etcd } = await operator.seen(damaged, (s) => ['data-lost', 'ready'].includes(s.etcd.state));
    expect(etcd.state).toBe('data-lost');
  });

  test('such a member still has a log and a disk that a worker reads, but builds no snapshot or seed', async () => {
    const { bed, nannies, operator } = scene;
    const intact = members[1]!;
    await nannies.seal(intact, fence, { id: 'seal' });
    const live = {
      log: await outcomeOf(nannies.log(intact)),
      snapshot: (await operator.snapshot(intact)).state,
      reseed: (await operator.reseed(intact)).state,
    };
    await bed.kill(intact);
    expect({ ...live, disk: await bed.work(intact) }).toMatchObject({
      log: 'ok',
      snapshot: 'failed',
      reseed: 'failed',
      disk: { state: 'done', result: { revision: revision + 1 } },
    });
  });
}
