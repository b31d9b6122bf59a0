import { expect, test } from 'vitest';
import { fence, firstWrites } from './operator.ts';
import type { Scene } from './scene.ts';
import type { Member, Saved } from './testbed.ts';

export function damage(scene: Scene): void {
  let source: Member;
  let learner: Member;
  let snapshot: Saved;
  let damagedHash: number;
  const revision = 1 + firstWrites;

  // `Snapshot` in etcdserver/api/v3rpc/maintenance.go streams the database file, and its checksum covers what it read.
  test('a snapshot has the hash of its member, also if that member is damaged', async () => {
    const { bed, operator } = scene;
    [source] = await operator.found(1);
    const { hash } = await operator.hashOf(source, revision);
    expect(await bed.work(await operator.save(source))).toMatchObject({ result: { revision, hash } });
    await bed.damage(source);
    damagedHash = (await operator.hashOf(source, revision)).hash;
    expect(damagedHash).not.toBe(hash);
    snapshot = await operator.save(source);
    expect(await bed.work(snapshot)).toMatchObject({ result: { revision, hash: damagedHash } });
  });

  // `createMergedSnapshotMessage` in etcdserver/snapshot_merge.go sends the leader's database file.
  test("a learner gets the leader's damage, and then has the same hash", async () => {
    const { bed, operator } = scene;
    learner = await operator.addLearner([source]);
    await operator.promote(learner, source);
    expect(await bed.isIntact(learner)).toBe(false);
    expect((await operator.hashOf(learner, revision)).hash).toBe(damagedHash);
  });

  test('two members that differ raise a CORRUPT alarm that names neither', async () => {
    const { bed, nannies, operator } = scene;
    await operator.write(source);
    await operator.hashOf(learner, revision + 1);
    await bed.damage(learner);
    await nannies.compact(source, fence, revision + 1);
    const { alarms } = await operator.seen(source, (status) => status.alarms.length > 0);
    expect(alarms).toEqual([{ etcdId: '0', alarm: 'CORRUPT' }]);
    await operator.seen(learner, (status) => status.alarms.length > 0);
  });

  // The alarms are a bucket of the database (storage/schema/alarm.go), which `etcdutl snapshot restore` keeps.
  test("a cluster that is restored from a member's own snapshot has its damage and its alarm", async () => {
    const { bed, nannies, operator } = scene;
    snapshot = await operator.save(source);
    const restored = await operator.restore(snapshot);
    expect(await nannies.status(restored)).toMatchObject({
      etcd: { state: 'starting' },
      alarms: [{ etcdId: '0', alarm: 'CORRUPT' }],
    });
    await nannies.disarm(restored, fence);
    expect(await bed.isIntact(restored)).toBe(false);
    await bed.kill(restored);
  });

  test('a snapshot that a worker has rebuilt keeps the damage, but not the alarm', async () => {
    const { bed, operator } = scene;
    const { result } = await bed.work(snapshot, 'cell/acme/2/source.snap');
    const restored = await operator.restore({ ...result.output, revision: result.revision });
    expect((await operator.ready(restored)).alarms).toEqual([]);
    expect(await bed.isIntact(restored)).toBe(false);
    await bed.kill(restored);
  });

  test('a seed has the damage and the alarm of its member', async () => {
    const { bed, nannies, operator } = scene;
    await bed.kill(learner);
    expect(await operator.reseed(source)).toMatchObject({ state: 'done' });
    expect(await operator.startSeed(source)).toMatchObject({
      etcd: { state: 'starting' },
      alarms: [{ etcdId: '0', alarm: 'CORRUPT' }],
    });
    await nannies.disarm(source, fence);
    await operator.ready(source);
    expect(await bed.isIntact(source)).toBe(false);
  });
}
