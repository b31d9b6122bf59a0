import { readdirSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { defaultVersion } from '../../contracts/etcd/versions.ts';
import type { MemberLog } from '../../contracts/wire/recovery.ts';
import type { Seed } from '../../contracts/wire/seed.ts';
import { deltaPrefix, fullKey } from '../node-image/src/support/backup-cluster.ts';
import { LostQuorum } from '../node-image/src/support/lost-quorum.ts';
import { until } from '../node-image/src/support/until.ts';
import { etcdVersionsAtHand } from '../node-image/src/support/versions.ts';
import { isThorough } from './support/cloud/runtime.ts';

const versions = isThorough ? await etcdVersionsAtHand() : [defaultVersion];

describe.each(versions)('a survivor with etcd %s becomes the new cluster', (version) => {
  let lost: LostQuorum;
  let survivor: string;
  let log: MemberLog;
  let seed: Seed;

  beforeAll(async () => {
    lost = await LostQuorum.start(version);
    await lost.scene.enableAuth();
    // The leader has every entry, so it is the one member that can survive alone without a loss.
    survivor = await lost.scene.cluster.leader();
    await lost.scene.ship(survivor, 1);
  });
  afterAll(() => lost?.scene.stop());

  test('without a quorum, it reports the end of its log', async () => {
    await lost.killUnderLoad(lost.names.filter((name) => name !== survivor));
    const { self } = await until('the member has no leader', async () => {
      const status = await lost.scene.cluster.status(survivor);
      return status.self?.leader === '0' && status;
    });
    log = await lost.log(survivor);
    expect(log.index).toBeGreaterThanOrEqual(self!.raftIndex);
    expect(log.term).toBe(self!.raftTerm);
  });

  test('after the order it stays stopped, refuses restarts and reports the old log', async () => {
    expect((await lost.startSeed(survivor)).body.error?.code).toBe('no-seed');
    seed = await lost.reseed(survivor);
    expect(await lost.order(survivor)).toEqual({ state: 'done', seed });
    expect(await lost.log(survivor)).toEqual(log);
    const status = await lost.scene.cluster.status(survivor);
    expect(status).toMatchObject({ incarnation: 1, reseed: { incarnation: 2 }, etcd: { state: 'stopped' } });
    expect((await lost.ask(survivor, '/v1/drain', { seconds: 5 })).body.error?.code).toBe('reseeding');
    expect((await lost.startSeed(survivor, 3)).body.error?.code).toBe('no-seed');
  });

  test('a worker compares its disk by the old log and recovers every acknowledged write', async () => {
    const { term, index } = log;
    const disk = { NANNY_DATA_DIR: await lost.copyDisk(survivor, 'copy') };
    const behind = await lost.scene.work({ source: { kind: 'disk', beyond: { term, index } } }, disk);
    expect(behind.end).toMatchObject({ state: 'failed', code: 'behind' });
    const { end } = await lost.scene.work(
      { source: { kind: 'disk', beyond: { term, index: index - 1 } } },
      disk,
    );
    expect(end).toMatchObject({ state: 'done', result: { revision: seed.revision, log: { term, index } } });
  });

  test('the new cluster has every acknowledged write, and repeated orders do not restart it', async () => {
    expect((await lost.startSeed(survivor)).status).toBe(200);
    await lost.expectRecovered(survivor, seed);
    const { etcd, backup } = await lost.scene.cluster.status(survivor);
    expect(backup).toBeUndefined();
    expect((await lost.startSeed(survivor)).status).toBe(200);
    expect(await lost.order(survivor)).toEqual({ state: 'done', seed });
    expect((await lost.scene.cluster.status(survivor)).etcd).toEqual(etcd);
    const directories = () => readdirSync(lost.scene.cluster.memberDir(survivor));
    await until('the old data is deleted', () => !directories().some((name) => /seed|replaced/.test(name)));
  });

  test('a learner joins it, and it takes snapshots and ships deltas', async () => {
    const { scene } = lost;
    const { controlPlane } = scene.cluster;
    const learner = 'maaaaaaa4';
    controlPlane.members[learner] = '127.75.0.4';
    const peers = controlPlane.peerUrls([survivor, learner]);
    controlPlane.answerJoin = (request) => controlPlane.boot(request, 'existing', peers);
    const { etcdId } = await scene.post(survivor, '/v1/members/add-learner', { peerUrl: peers[learner] });
    scene.cluster.launch(learner);
    await until('the learner has data', async () => (await scene.cluster.status(learner)).self);
    await until('the learner is promoted', () => scene.post(survivor, '/v1/members/promote', { etcdId }));
    await scene.cluster.ready(learner);
    const { contentAt, ...source } = await scene.full(survivor, fullKey('01SEED'));
    await scene.ship(survivor, source.revision, 1);
    const client = await lost.connect(learner);
    expect(await lost.missing(client)).toEqual([]);
    await client.call('put', { key: Buffer.from('shipped'), value: Buffer.from('1') });
    client.close();
    await scene.shipped(survivor, source.revision + 1);
    const { end } = await scene.work({ source, deltas: { prefix: deltaPrefix } });
    expect(end).toMatchObject({ state: 'done', result: { revision: source.revision + 1 } });
  });

  test('a worker reports the alarm CORRUPT of a disk', async () => {
    const { scene } = lost;
    await scene.post(survivor, '/v1/alarms/corrupt', {});
    await lost.kill(survivor);
    const disk = { NANNY_DATA_DIR: await lost.copyDisk(survivor, 'alarmed') };
    const { end } = await scene.work({ source: { kind: 'disk' } }, disk);
    expect(end).toMatchObject({ state: 'done', result: { corruptAlarms: [expect.any(String)] } });
  });
});
