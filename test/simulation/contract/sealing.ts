import { expect, test } from 'vitest';
import { fence, firstWrites, outcomeOf } from './operator.ts';
import type { Scene } from './scene.ts';
import { bumpRevision, type Member } from './testbed.ts';

const seal = { id: 'first' };

/** The promises of contracts/wire/recovery.ts. */
export function sealing(scene: Scene): void {
  let leader: Member;
  let follower: Member;
  let sealed: Member;
  const sealedAt = 1 + firstWrites;
  const revision = sealedAt + 3;

  test('a sealed member runs no etcd, and refuses orders that need or start one', async () => {
    const { bed, nannies, operator } = scene;
    [leader, follower, sealed] = await operator.found(3);
    await operator.seen(sealed, ({ self }) => self?.revision === sealedAt);
    await nannies.seal(sealed, fence, seal);
    const status = await operator.seen(sealed, (each) => each.sealed);
    expect([status.etcd.state, status.self, status.view]).toEqual(['stopped', undefined, undefined]);
    expect(status.sealed!.revision).toBeLessThanOrEqual(sealedAt);
    expect({
      write: await bed.write(sealed),
      hash: await outcomeOf(nannies.hashKv(sealed, sealedAt)),
      disarm: await outcomeOf(nannies.disarm(sealed, fence)),
      drain: await outcomeOf(nannies.drain(sealed, fence, { seconds: 1 })),
      defragment: await outcomeOf(nannies.defragment(sealed, fence)),
    }).toEqual({
      write: false,
      hash: 'retry: etcd-down',
      disarm: 'retry: etcd-down',
      drain: 'refused: sealed',
      defragment: 'refused: sealed',
    });
  });

  test('its log and its snapshot end where it was sealed, while the others go on', async () => {
    const { nannies, operator } = scene;
    const { term, index } = await nannies.log(sealed);
    await operator.write(leader, revision - sealedAt);
    expect(await nannies.log(sealed)).toMatchObject({ term, index });
    expect((await nannies.log(leader)).index).toBeGreaterThan(index);
    expect((await operator.save(sealed)).revision).toBe(sealedAt);
  });

  test('the seal and the fence survive a restart of the nanny', async () => {
    const { bed, nannies, operator } = scene;
    await bed.restart(sealed);
    expect(await operator.seen(sealed, () => true)).toMatchObject({
      etcd: { state: 'stopped' },
      sealed: seal,
    });
    expect(await outcomeOf(nannies.unseal(sealed, fence - 1, seal))).toMatch(/: fenced$/);
  });

  test('only the id of the latest seal lifts it, and the member then catches up', async () => {
    const { nannies, operator } = scene;
    await nannies.seal(sealed, fence, { id: 'second' });
    await nannies.unseal(sealed, fence, seal);
    expect(await outcomeOf(nannies.drain(sealed, fence, { seconds: 1 }))).toBe('refused: sealed');
    await nannies.unseal(sealed, fence, { id: 'second' });
    expect(await operator.ready(sealed)).not.toHaveProperty('sealed');
    expect(await operator.revisionOf(sealed)).toBe(revision);
  });

  test('a member without a quorum is not ready, but still gives its status, hash and snapshot', async () => {
    const { nannies, operator } = scene;
    for (const member of [leader, sealed]) await nannies.seal(member, fence, seal);
    const status = await operator.seen(
      follower,
      (s) => s.etcd.state === 'not-ready' && s.self?.leader === '0',
    );
    expect(status).toMatchObject({ self: { revision }, view: { linearizable: false } });
    expect(await nannies.hashKv(follower, revision)).toMatchObject({ hashRevision: revision });
    expect((await operator.save(follower)).revision).toBe(revision);
  });

  // `serve` in embed/serve.go waits for `ReadyNotify`, which needs a quorum.
  test('a member that restarts without a quorum answers no client, but lists its peers', async () => {
    const { bed, operator } = scene;
    await bed.restart(follower);
    const { etcd, self, view } = await operator.seen(follower, (status) => status.view);
    expect([etcd.state, self, view!.linearizable, view!.members.length]).toEqual([
      'starting',
      undefined,
      false,
      3,
    ]);
  });

  test('a new cluster does not start before its seed is built', async () => {
    const { bed, nannies } = scene;
    const start = { incarnation: 2, etcdArguments: bed.argumentsOf(leader) };
    expect(await outcomeOf(nannies.startSeed(leader, fence, start))).toBe('refused: no-seed');
  });

  test('a reseed outlasts an unseal, and starts a new cluster with every write above a bump', async () => {
    const { bed, nannies, operator } = scene;
    const end = await operator.reseed(leader);
    expect(end).toMatchObject({ state: 'done', seed: { revision, bumpRevision } });
    await nannies.unseal(leader, fence, seal);
    expect(await nannies.status(leader)).toMatchObject({ sealed: seal, reseed: { incarnation: 2 } });
    expect(await outcomeOf(nannies.drain(leader, fence, { seconds: 1 }))).toBe('refused: reseeding');
    const status = await operator.startSeed(leader);
    const { clusterId, etcdId } = end.seed;
    expect(status.self).toMatchObject({ clusterId, etcdId, revision: revision + bumpRevision });
    expect([status.sealed, status.reseed, status.view!.members.length]).toEqual([undefined, undefined, 1]);
    expect(await bed.write(leader)).toBe(true);
    const again = nannies.reseed(leader, fence, { incarnation: 2, highestRevision: 0 });
    expect(await again).toEqual(end);
  });
}
