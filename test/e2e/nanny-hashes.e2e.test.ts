import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { corruptDb } from '../../local/chaos/corrupt.ts';
import { hashKv } from '../../node-image/src/admin/operations.ts';
import { EtcdClient } from '../../node-image/src/etcd/client.ts';
import { randomOf } from '../fakes/sim/random.ts';
import { admin } from '../node-image/src/support/admin-client.ts';
import { NannyCluster } from '../node-image/src/support/nanny-cluster.ts';
import { until } from '../node-image/src/support/until.ts';
import { etcdVersionsAtHand } from '../node-image/src/support/versions.ts';
import { Writer } from '../node-image/src/support/writer.ts';

const names = ['maaaaaaa1', 'maaaaaaa2', 'maaaaaaa3'];
const [first] = names;

describe.each(await etcdVersionsAtHand())('etcd %s', (version) => {
  let cluster: NannyCluster;
  let etcd: EtcdClient;
  const random = randomOf(Number(process.env.NANNY_SEED ?? 1), version);
  const ipOf = (name: string) => cluster.controlPlane.members[name];

  beforeAll(async () => {
    cluster = await NannyCluster.start(version);
    await Promise.all(names.map((name) => cluster.ready(name)));
    etcd = new EtcdClient(`https://${ipOf(first)}:2379`, await cluster.controlPlane.tenantClient('alice'));
  });
  afterAll(() => cluster.stop());

  const revisionNow = async () => (await etcd.status(5_000)).revision;
  const compact = (revision: number) => etcd.call('compact', { revision: String(revision), physical: true });
  const ofNanny = async (revision: number) =>
    (await admin(cluster.tls, ipOf(first), '/v1/hashkv', { body: { revision } })).body;

  async function change(): Promise<void> {
    const key = Buffer.from(`k${random.int(0, 9)}`);
    const rangeEnd = Buffer.from(random.chance(0.2) ? 'l' : '');
    if (random.chance(0.3)) await etcd.call('deleteRange', { key, rangeEnd });
    await etcd.call('put', { key, value: Buffer.from(`${random.next()}`) });
    if (random.chance(0.1))
      await etcd.call('deleteRange', { key: Buffer.from('k'), rangeEnd: Buffer.from('l') });
  }

  test("the nanny's hash and key count are etcd's, through changes, deletions and compactions", async () => {
    let compacted = 1;
    for (let round = 0; round < 40; round++) {
      for (let n = random.int(3, 12); n > 0; n--) await change();
      const last = await revisionNow();
      if (random.chance(0.6)) {
        compacted = random.int(compacted + 1, last - 1);
        await compact(compacted);
      }
      // At the compacted revision itself, etcd answers with the hash that it has kept from the compaction.
      for (const revision of [last, random.int(compacted + 1, last)])
        expect(await ofNanny(revision)).toEqual(await hashKv(etcd, revision));
    }
  });

  test('a large database is hashed from its file while clients write', async () => {
    for (let n = 0; n < 400; n++)
      await etcd.call('put', { key: Buffer.from(`large/${n}`), value: Buffer.alloc(100_000, 'v') });
    const writer = new Writer(await cluster.controlPlane.tenantClient('alice'), [ipOf(first)]);
    for (let round = 0; round < 3; round++) {
      const revision = await revisionNow();
      expect(await ofNanny(revision)).toEqual(await hashKv(etcd, revision));
    }
    await writer.stop();
    expect(writer.errors).toEqual([]);
  });

  test('the next compaction raises CORRUPT for a damaged member', async () => {
    await etcd.call('defragment', {}, 60_000);
    const { self, alarms: before } = await cluster.ready(first);
    expect(before).toEqual([]);
    corruptDb(cluster.memberDir(first));
    await compact(await revisionNow());
    const alarm = await until('the alarm', async () => (await cluster.status(names[1])).alarms[0], 30_000);
    // Member 0 stands for an unknown one: the second intact member may not have finished its compaction yet.
    expect(alarm).toEqual({ alarm: 'CORRUPT', etcdId: expect.toBeOneOf([self.etcdId, '0']) });
  });
});
