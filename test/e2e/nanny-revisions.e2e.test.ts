import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { defaultVersion } from '../../contracts/etcd/versions.ts';
import type { WorkProgress } from '../../contracts/wire/work-order.ts';
import type { GrpcConnection } from '../../node-image/src/etcd/grpc.ts';
import { BackupCluster, deltaPrefix, fullKey } from '../node-image/src/support/backup-cluster.ts';
import { until } from '../node-image/src/support/until.ts';
import { type Operation, transact, writeSequence } from './support/history/random-writes.ts';

const [a, b] = ['maaaaaaa1', 'maaaaaaa2'];
/**
 * `NANNY_SEQUENCES=1000 npm run e2e -- nanny-revisions` for the long run; `NANNY_SEED` sets the first seed. The default
 * covers the sequences 41 to 60, in which a key is deleted and written again in one transaction.
 */
const sequences = Number(process.env.NANNY_SEQUENCES ?? 60);
const firstSeed = Number(process.env.NANNY_SEED ?? 1);
/** One worker replays this many sequences. */
const atOnce = 20;
const replayedAtMost = 1_000;

function resultOf(end: WorkProgress) {
  if (end.state !== 'done') throw new Error(`the work ended with ${JSON.stringify(end)}`);
  return end.result;
}

describe('unusual revisions in the change stream', () => {
  let scene: BackupCluster;
  let connection: GrpcConnection;
  let full: Awaited<ReturnType<BackupCluster['full']>>;
  let fulls = 0;

  beforeAll(async () => {
    scene = await BackupCluster.start(defaultVersion);
    connection = scene.connect();
  });
  afterAll(async () => {
    connection?.close();
    await scene?.stop();
  });
  const beginAnew = async () => {
    fulls += 1;
    full = await scene.full(a, fullKey(`01FULL${fulls}`));
    await scene.ship(b, full.revision, fulls);
  };
  beforeEach(beginAnew);
  afterEach(() => scene.s3.bucket.objects.clear());

  const isRestored = async (revision?: number) => {
    const truth = await scene.truth(revision ?? (await scene.revision()));
    await scene.shipped(b, truth.revision);
    const { contentAt, ...source } = full;
    const { end } = await scene.work({
      source,
      deltas: { prefix: deltaPrefix },
      until: { revision: truth.revision },
      compactRevision: truth.compactRevision,
    });
    expect(resultOf(end)).toMatchObject({
      revision: truth.revision,
      hash: truth.hash,
      keys: truth.keys.length,
    });
  };

  test('a transaction whose nested transactions write and delete the same key is restored, and so are later writes', async () => {
    const key = Buffer.from('nested');
    await transact(connection, {
      success: [
        { txn: { success: [{ put: { key, value: Buffer.from('x') } }] } },
        { txn: { success: [{ deleteRange: { key } }] } },
      ],
    });
    await scene.put('after', '1');
    await isRestored();
  });

  test('a key deleted and written again in one transaction is restored, with those that are gone', async () => {
    for (const key of ['again/1', 'again/2', 'again/3']) await scene.put(key, 'before');
    const put = (key: string): Operation => ({ put: { key: Buffer.from(key), value: Buffer.from('after') } });
    // etcd refuses this transaction with any other end of the range.
    await transact(connection, {
      success: [
        put('again/1'),
        { deleteRange: { key: Buffer.from('again/2'), rangeEnd: Buffer.from([0]) } },
        put('again/2'),
        put('again/4'),
      ],
    });
    await isRestored();
  });

  test('100,000 keys deleted at once are shipped within seconds, and restored', async () => {
    const size = 120;
    for (let from = 0; from < 100_000; from += size) {
      const success = Array.from(
        { length: size },
        (_, n): Operation => ({
          put: { key: Buffer.from(`much/${from + n}`), value: Buffer.from('v') },
        }),
      );
      await transact(connection, { success });
    }
    await scene.shipped(b, await scene.revision());
    await scene.client.call(
      'deleteRange',
      { key: Buffer.from('much/'), rangeEnd: Buffer.from('much0') },
      60_000,
    );
    await scene.put('after', '2');
    await isRestored();
  });

  test('a revision that is too large to ship stops the change stream, and the nanny reports why and keeps running', async () => {
    const name = Buffer.alloc(30_000, 'L').toString();
    for (let from = 0; from < 600; from += 30) {
      const success = Array.from(
        { length: 30 },
        (_, n): Operation => ({
          put: { key: Buffer.from(`long/${name}${from + n}`), value: Buffer.from('v') },
        }),
      );
      await transact(connection, { success });
    }
    const before = await scene.revision();
    await scene.client.call(
      'deleteRange',
      { key: Buffer.from('long/'), rangeEnd: Buffer.from('long0') },
      60_000,
    );
    const broken = await until(
      'the chain ends',
      async () => (await scene.cluster.status(b)).backup?.broken,
      60_000,
    );
    expect(broken).toContain(`revision ${before + 1} changes more than`);
    await until(
      'the revisions before the large one to be shipped',
      async () => (await scene.cluster.status(b)).backup?.shippedRevision === before,
      60_000,
    );
    full = await scene.full(a, fullKey('01BEHIND'));
    await scene.ship(b, full.revision, 99);
    await scene.put('after', '3');
    await isRestored();
  });

  test(`${sequences} random sequences of valid KV, lease and auth calls are restored revision by revision`, async () => {
    const writing = {
      client: scene.client,
      connection,
      etcdctl: (...args: string[]) => scene.etcdctl(...args),
    };
    let accepted = 0;
    for (let done = 0; done < sequences; done += atOnce) {
      const seeds = Array.from(
        { length: Math.min(atOnce, sequences - done) },
        (_, n) => firstSeed + done + n,
      );
      for (const seed of seeds) accepted += await writeSequence(seed, writing);
      try {
        // The hash is of every revision since the last compaction, not only of the last state.
        await isRestored();
      } catch (cause) {
        throw new Error(`Sequences ${seeds[0]} to ${seeds.at(-1)} were not restored`, { cause });
      }
      await scene.post(a, '/v1/compact', { revision: (await scene.revision()) - 3 });
      // Each worker replays all deltas since the full snapshot, so an occasional new snapshot keeps the replay short.
      if ((await scene.revision()) - full.revision > replayedAtMost) await beginAnew();
    }
    console.log(`${accepted} calls of ${sequences} sequences were accepted`);
    expect(accepted).toBeGreaterThan(sequences * 4);
  }, 3_600_000);
});
