import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { isAhead } from '../../contracts/etcd/raft-log.ts';
import { defaultVersion } from '../../contracts/etcd/versions.ts';
import { smallDisk } from '../../local/chaos/small-disk.ts';
import { admin } from '../node-image/src/support/admin-client.ts';
import { fullKey } from '../node-image/src/support/backup-cluster.ts';
import { bucketName } from '../node-image/src/support/local-s3.ts';
import { LostQuorum } from '../node-image/src/support/lost-quorum.ts';
import { until } from '../node-image/src/support/until.ts';
import { etcdVersionsAtHand } from '../node-image/src/support/versions.ts';
import { isThorough } from './support/cloud/runtime.ts';

const versions = isThorough ? await etcdVersionsAtHand() : [defaultVersion];

describe.each(versions)('sealed members with etcd %s', (version) => {
  let lost: LostQuorum;
  let leader: string;
  let followers: [string, string];
  const seal = (name: string, id = 'first') => lost.scene.post(name, '/v1/seal', { id });
  const unseal = (name: string, id = 'first') => lost.scene.post(name, '/v1/unseal', { id });
  const status = (name: string) => lost.scene.cluster.status(name);
  const path = (name: string, file: string) => join(lost.scene.cluster.memberDir(name), file);
  const snapshot = (name: string, id: string) =>
    lost.scene.post(name, '/v1/snapshot', { bucket: bucketName, key: fullKey(id) });
  const killNanny = async (name: string) => {
    const nanny = lost.scene.cluster.nanny(name);
    const pid = nanny.nannyPid;
    process.kill(pid, 'SIGKILL');
    return await until('the next nanny answers', () => nanny.nannyPid !== pid && status(name));
  };

  beforeAll(async () => {
    lost = await LostQuorum.start(version);
    await lost.scene.enableAuth();
    leader = await lost.scene.cluster.leader();
    followers = lost.names.filter((name) => name !== leader) as [string, string];
    await lost.scene.ship(leader, 1);
  });
  afterAll(() => lost?.scene.stop());

  test('writes stop, the seal is reported, and the change stream is flushed', async () => {
    await lost.underLoad(async () => {
      // The leader is last, so its log ends with writes that were never committed.
      await Promise.all(followers.map((name) => seal(name)));
      await until('the leader has entries that no follower has', async () => {
        const [own, ...others] = await Promise.all([leader, ...followers].map((name) => lost.log(name)));
        return others.every((other) => isAhead(own!, other));
      });
      await seal(leader);
    });
    for (const name of lost.names) {
      const { etcd, sealed } = await status(name);
      expect(etcd).toEqual({ state: 'stopped', restarts: 0 });
      expect(sealed).toEqual({ id: 'first', revision: expect.any(Number) });
      expect(sealed!.revision).toBeGreaterThan(1);
      const client = await lost.connect(name);
      await expect(client.status(1_000).finally(() => client.close())).rejects.toThrow('ECONNREFUSED');
      await until('the seal is reported', () => lost.scene.cluster.controlPlane.reports(name).at(-1)?.sealed);
    }
    const { backup } = await status(leader);
    expect(backup).toMatchObject({ pending: 0, shippedRevision: lost.scene.segments().at(-1)!.last });
  });

  test('the seal and the end of the log survive restarts of the nanny and of its container', async () => {
    const [{ sealed }, { term, index }] = [await status(leader), await lost.log(leader)];
    const expected = { sealed, etcd: { state: 'stopped' } };
    expect(await killNanny(leader)).toMatchObject(expected);
    await lost.kill(leader);
    // Without certificates, the nanny gets a new order to boot from the control plane.
    rmSync(path(leader, 'pki'), { recursive: true });
    await lost.relaunch(leader);
    expect(await status(leader)).toMatchObject(expected);
    expect(await lost.log(leader)).toEqual({ term, index });
    await lost.scene.ship(leader, lost.scene.segments().at(-1)!.last);
  });

  test('a snapshot has every entry of the log, and leaves the data unchanged', async () => {
    const [first, second] = [await lost.log(followers[0]), await lost.log(followers[1])];
    const best = followers[isAhead(second, first) ? 1 : 0];
    for (const name of [best, leader]) {
      const [database, log] = [readFileSync(path(name, 'etcd/member/snap/db')), await lost.log(name)];
      const { key, sha256, revision } = await lost.scene.full(name, fullKey(`01${name}`));
      expect(await lost.scene.restored(key, sha256, (etcd) => lost.missing(etcd))).toEqual([]);
      expect(readFileSync(path(name, 'etcd/member/snap/db')).equals(database)).toBe(true);
      expect(await lost.log(name)).toMatchObject({ term: log.term, index: log.index });
      expect(existsSync(path(name, 'copy'))).toBe(false);
      const applied = (await status(name)).sealed!.revision!;
      expect(revision).toBeGreaterThanOrEqual(
        Math.max(applied, lost.highestRevision) + (name === leader ? 1 : 0),
      );
    }
  });

  test('a wrong id, an old fence and orders that start etcd change nothing', async () => {
    const [name] = followers;
    const { sealed } = await status(name);
    await unseal(name, 'other');
    const late = { fence: 0, body: { id: 'first' } };
    for (const route of ['/v1/seal', '/v1/unseal']) {
      const { body } = await admin(lost.scene.cluster.tls, lost.scene.ipOf(name), route, late);
      expect(body.error?.code).toBe('fenced');
    }
    const swap = { etcdVersion: version, etcdArguments: [] };
    expect((await lost.ask(name, '/v1/swap', swap)).body.error?.code).toBe('sealed');
    await seal(name, 'second');
    await unseal(name, 'first');
    expect(await status(name)).toMatchObject({
      sealed: { ...sealed, id: 'second' },
      etcd: { state: 'stopped' },
    });
    await seal(name, 'first');
  });

  test('an unseal aborts a snapshot, and brings back the cluster and its change stream', async () => {
    const { scene } = lost;
    // Without this, the snapshot could be published before the unseal arrives.
    scene.s3.intercept = () => 'drop';
    expect(await snapshot(leader, '01ABORTED')).toMatchObject({ state: 'running' });
    for (const name of [leader, ...followers]) await unseal(name);
    const ended = await until('the snapshot has ended', async () => {
      const progress: { state?: string } = await snapshot(leader, '01ABORTED');
      return progress.state !== 'running' && progress;
    });
    expect(ended).toEqual({ state: 'failed', problem: 'the data of the sealed member is needed again' });
    scene.s3.intercept = () => undefined;
    for (const name of lost.names) expect(await scene.cluster.ready(name)).not.toHaveProperty('sealed');
    expect(existsSync(path(leader, 'copy'))).toBe(false);
    expect(await lost.missing(scene.client)).toEqual([]);
    await scene.put('after', 'the seal');
    await scene.shipped(leader, await scene.revision());
  });

  // Mounting a small file system takes root.
  test.runIf(process.getuid?.() === 0)('a member with a full disk is sealed, and unsealed', async () => {
    const [name] = followers;
    await lost.kill(name);
    const volume = await lost.copyDisk(name, 'full');
    const disk = await smallDisk(volume);
    try {
      await disk.leave(400 * 1024 * 1024);
      lost.scene.cluster.launch(name, { NANNY_DATA_DIR: volume });
      await lost.scene.cluster.ready(name);
      await disk.leave(0);
      await seal(name);
      expect(await killNanny(name)).toMatchObject({
        sealed: { id: 'first', failing: true },
        etcd: { state: 'stopped' },
      });
      const problem = await until('the snapshot fails', async () => (await snapshot(name, '01FULL')).problem);
      expect(problem).toContain('free disk space');
      await unseal(name);
      expect(await status(name)).not.toHaveProperty('sealed');
    } finally {
      await lost.kill(name);
      await disk.dispose();
    }
  });

  test('a drained member is sealed at once, a reseed prevents the unseal, and the seed ends the seal', async () => {
    await lost.scene.post(leader, '/v1/drain', { seconds: 60 });
    await seal(leader);
    const seed = await lost.reseed(leader);
    await unseal(leader);
    expect(await status(leader)).toMatchObject({ sealed: { id: 'first' }, etcd: { state: 'stopped' } });
    await lost.startSeed(leader);
    await lost.expectRecovered(leader, seed);
    expect(await status(leader)).not.toHaveProperty('sealed');
  });
});

describe.each(versions)('a member that a client has removed, with etcd %s', (version) => {
  let lost: LostQuorum;
  beforeAll(async () => {
    lost = await LostQuorum.start(version);
  });
  afterAll(() => lost?.scene.stop());

  test('is sealed, and its snapshot has the writes from before its removal', async () => {
    const { scene } = lost;
    const leader = await scene.cluster.leader();
    // Not the last one, which etcdctl talks to.
    const name = lost.names.find((each) => each !== leader)!;
    await lost.underLoad(async () => undefined);
    const { etcdId } = (await scene.cluster.status(name)).self!;
    // etcd refuses a removal for 5 s after its members have connected.
    await until('the member is removed', () => scene.etcdctl('member', 'remove', etcdId));
    await until('etcd has left', async () => (await scene.cluster.status(name)).etcd.state === 'removed');
    await scene.post(name, '/v1/seal', { id: 'first' });
    expect(await scene.cluster.status(name)).toMatchObject({
      sealed: { id: 'first' },
      etcd: { state: 'removed' },
    });
    const { key, sha256, revision } = await scene.full(name, fullKey('01REMOVED'));
    expect(revision).toBeGreaterThanOrEqual(lost.highestRevision);
    expect(await scene.restored(key, sha256, (etcd) => lost.missing(etcd))).toEqual([]);
  });
});
