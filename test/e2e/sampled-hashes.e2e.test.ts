import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { versionsInState } from '../../contracts/etcd/versions.ts';
import { systemMachine } from '../../node-image/binaries/machine.ts';
import { resolveEtcd } from '../../node-image/binaries/resolve.ts';
import { hashKv } from '../../node-image/src/admin/operations.ts';
import { EtcdClient } from '../../node-image/src/etcd/client.ts';
import { MemberHashes } from '../../node-image/src/hash/member-hashes.ts';
import { randomOf } from '../fakes/sim/random.ts';
import { freePort } from './support/cloud/free-port.ts';
import { isThorough } from './support/cloud/runtime.ts';
import { until } from './support/cloud/until.ts';

const wanted = isThorough ? 1_000 : 100;
const seed = Number(process.env.NANNY_SEED ?? 1);

/** Small batches make a compaction leave many intermediate states in the file. */
async function startEtcd(version: string) {
  const { dir } = await resolveEtcd(version, { machine: systemMachine(process.env) });
  const data = mkdtempSync(join(tmpdir(), 'sampled-hashes-'));
  const url = `http://127.0.0.1:${await freePort()}`;
  const flags = [
    `--data-dir=${data}`,
    `--listen-client-urls=${url}`,
    `--advertise-client-urls=${url}`,
    // A second call of `freePort` could return the same port, which is not bound yet.
    '--listen-peer-urls=http://127.0.0.1:0',
    `--${version.startsWith('3.5') ? 'experimental-' : ''}compaction-batch-limit=50`,
  ];
  const child = spawn(join(dir, 'etcd'), flags, { stdio: 'ignore' });
  const exited = once(child, 'exit');
  const openEtcd = () => new EtcdClient(url, {});
  const etcd = openEtcd();
  onTestFinished(async () => {
    etcd.close();
    child.kill('SIGKILL');
    await exited;
    rmSync(data, { recursive: true });
  });
  await until('etcd to serve', () => etcd.status(1_000).catch(() => undefined));
  const disk = { database: join(data, 'member/snap/db'), isDisputed: false };
  return { etcd, hashes: new MemberHashes({ disk, openEtcd, isUrgent: () => true, log: console }) };
}

/** Updates of all keys, a queue, or a mixture. Now and then no key is left. */
async function write(etcd: EtcdClient, random) {
  const keyOf = (n: number) => Buffer.from(`k${String(n).padStart(4, '0')}`);
  const workload = random.pick(['updates', 'queue', 'mixed']);
  for (let turn = random.int(15, 30); turn > 0; turn--) {
    const first = { updates: 0, queue: 10 * turn, mixed: random.int(0, 40) }[workload];
    const put = (_, n) => ({ put: { key: keyOf(first + n), value: Buffer.from(`${random.next()}`) } });
    await etcd.call('txn', { success: Array.from({ length: 10 }, put) });
    const from = { queue: first + 10, mixed: random.int(0, 60) }[workload];
    if (from !== undefined) await etcd.call('deleteRange', { key: keyOf(from), rangeEnd: keyOf(from + 10) });
    if (random.chance(0.05)) await etcd.call('deleteRange', { key: keyOf(0), rangeEnd: keyOf(9_999) });
  }
}

test.for(versionsInState('supported'))(
  "the nanny's hash is that of etcd %s, also during a compaction",
  async (version) => {
    const { etcd, hashes } = await startEtcd(version);
    const random = randomOf(seed, version);
    const counts = { all: 0, duringCompaction: 0 };
    let compacted = 1;
    while (counts.all < wanted || counts.duringCompaction < wanted / 5) {
      await write(etcd, random);
      const { revision: last } = await etcd.status(5_000);
      compacted = random.int(Math.max(compacted + 1, last - 10), last - 1);
      let isCompacting = true;
      const compaction = etcd
        .call('compact', { revision: String(compacted), physical: true }, 60_000)
        .finally(() => {
          isCompacting = false;
        });
      const samples = [];
      // Its own random numbers, because the number of samples depends on timing.
      const sampling = randomOf(seed, `${version} ${compacted}`);
      for (let afterwards = 0; afterwards < 5; afterwards += Number(!isCompacting)) {
        const sample = await hashes.hash(sampling.int(compacted + 1, last));
        // etcd can no longer say what the hash was before this compaction began.
        if (sample.compactRevision !== compacted) continue;
        samples.push(sample);
        counts.duringCompaction += Number(isCompacting);
      }
      await compaction;
      for (const sample of samples) expect(sample).toEqual(await hashKv(etcd, sample.hashRevision));
      counts.all += samples.length;
      if (random.chance(0.1)) await etcd.call('defragment', {}, 60_000);
    }
    console.log(
      `etcd ${version}, seed ${seed}: ${counts.all} hashes, ${counts.duringCompaction} during a compaction`,
    );
  },
);
