import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { BoltReader } from '../../../../contracts/bolt/reader.ts';
import { realTiming } from '../../../../contracts/lib/timing.ts';
import { ulidOf } from '../../../../contracts/lib/ulid.ts';
import { readRecord } from '../../../../contracts/rebuild/records.ts';
import { materialize } from '../../../../contracts/restore/materialize.ts';
import { S3Client } from '../../../../contracts/s3/client.ts';
import { spansFor } from '../../../../lambdas/features/2-records/backup/plan/choose.ts';
import { readCatalogue } from '../../../../lambdas/features/2-records/backup/steps/catalogue.ts';
import { pinSource } from '../../../../lambdas/features/2-records/restore-source/plan/pin.ts';
import type { BackupCluster } from '../../../node-image/src/support/backup-cluster.ts';
import { bucketName } from '../../../node-image/src/support/local-s3.ts';
import { until } from '../../../node-image/src/support/until.ts';

/** Faults hit these two members, whose clocks are wrong by this many milliseconds. The client uses the third. */
export const clockErrors = { maaaaaaa1: 4_000, maaaaaaa2: -3_000 };
const steady = 'maaaaaaa3';
const quiet = { info() {}, warn() {}, error() {} };

/** Kills a member's nanny and etcd, and starts them again with a wrong clock. */
export async function restart({ cluster }: BackupCluster, name, downMs = 0) {
  cluster.nanny(name).killGroup();
  await cluster.nanny(name).exited;
  await delay(downMs);
  const code = `const{now}=Date;Date.now=()=>now()+${clockErrors[name]}`;
  cluster.launch(name, { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(code)}` });
  await cluster.ready(name);
}

/**
 * A few seconds of writes, during which faults hit the shipping member and S3. This class gives the orders that the
 * control plane would give, and keeps the manifests.
 */
export class TimedHistory {
  /** `acknowledged` is absent if the outcome is unknown. */
  readonly ledger: { key: string; began: number; ended: number; acknowledged?: number }[] = [];
  readonly faults: string[] = [];
  /** Whether a compaction overtook the shipping member. */
  broke = false;
  readonly #scene: BackupCluster;
  readonly #tenant: string;
  readonly #random: () => number;
  readonly #backups: object[] = [];
  #shipper: string;
  #order;
  #largeValues = 0;

  constructor(scene: BackupCluster, seed: number) {
    this.#scene = scene;
    this.#tenant = `h${seed}`;
    let state = Math.imul(seed, 0x9e3779b1);
    // mulberry32
    this.#random = () => {
      state = (state + 0x6d2b79f5) | 0;
      let mixed = Math.imul(state ^ (state >>> 15), state | 1);
      mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
      return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
    };
    this.#shipper = Object.keys(clockErrors)[seed % 2]!;
  }

  between = (least: number, most: number) => Math.floor(least + this.#random() * (most - least));

  /** @returns the period in which the client wrote */
  async run() {
    const scene = this.#scene;
    const plan = [0, 1].map(() => ({ kind: this.between(0, 5), ms: this.between(1_200, 2_500) }));
    await this.#newChain();
    const from = Date.now();
    const ended = new AbortController();
    const writing = this.#write(ended.signal);
    await delay(this.between(300, 900));
    await Promise.all([this.#hitStore(plan[0]!), this.#hitShipper(plan[1]!)]);
    await delay(this.between(300, 900));
    ended.abort();
    await writing;
    const to = Date.now();
    // A full delta is closed at once, so the history does not have to wait for the timer.
    await until('a write', () => scene.put('flush', Buffer.alloc(1_100_000)).then(() => true));
    const revision = await scene.revision();
    await until(
      'everything to be shipped',
      async () => {
        const { backup } = await scene.cluster.status(this.#shipper);
        this.broke ||= backup?.broken !== undefined;
        return this.broke || backup?.shippedRevision >= revision;
      },
      60_000,
    );
    await scene.post(this.#shipper, '/v1/backup', { ship: false });
    if (this.broke) await this.#full();
    return { from, to };
  }

  /** The preview of a restore, from the names in the bucket. */
  async preview(atMs: number) {
    const target = { kind: 'time', at: new Date(atMs).toISOString() } as const;
    const list = async (prefix, { after, limit }) =>
      [...this.#scene.s3.bucket.objects]
        .filter(([key]) => key.startsWith(prefix) && key > after)
        .map(([key, { size }]) => ({ key, bytes: size }))
        .sort((a, b) => (a.key < b.key ? -1 : 1))
        .slice(0, limit);
    const deps = { store: { listBackups: async () => this.#backups }, objects: { list } };
    return pinSource(
      target,
      await readCatalogue(deps, 'c1', this.#tenant, (all) => spansFor(target, all)),
      'c1',
    );
  }

  /** What a worker builds for this pin. */
  async restore({ key, sha256, bytes, revision, deltas, until }) {
    const credentials = async () => ({
      accessKeyId: 'AKIDEXAMPLE',
      secretAccessKey: 'secret',
      sessionToken: 'session',
    });
    const s3 = new S3Client({
      region: 'eu-central-1',
      endpoint: this.#scene.s3.url,
      credentials,
      timing: realTiming,
    });
    const directory = await mkdtemp(join(this.#scene.cluster.dir, 'restore-'));
    const source = { kind: 'full', key, sha256, bytes, revision };
    const made = await materialize(
      { bucket: bucketName, source, deltas: { prefix: deltas }, until },
      { s3, directory, log: quiet, timing: realTiming, onProgress() {} },
      new AbortController().signal,
    ).finally(() => s3.close());
    const reader = new BoltReader(made.file);
    const keys = new Set([...reader.entries('key')].map((entry) => readRecord(entry).key.toString()));
    reader.close();
    await rm(directory, { recursive: true });
    return { revision: made.revision, keys };
  }

  /** Leaves an empty database for the next history. */
  async clear() {
    const all = Buffer.from([0]);
    await this.#scene.client.call('deleteRange', { key: all, rangeEnd: all });
    await this.#scene.post(steady, '/v1/compact', { revision: await this.#scene.revision() });
    this.#scene.s3.bucket.objects.clear();
  }

  async #write(signal: AbortSignal) {
    while (!signal.aborted) {
      const entry = { key: `${this.#tenant}/${this.ledger.length}`, began: Date.now(), ended: 0 };
      this.ledger.push(entry);
      const value = Buffer.alloc(this.#largeValues-- > 0 ? 700_000 : 20);
      await this.#scene.client.call('put', { key: Buffer.from(entry.key), value }, 1_000).then(
        () => Object.assign(entry, { acknowledged: Date.now() }),
        () => undefined,
      );
      entry.ended = Date.now();
      await delay(this.between(0, 150));
    }
  }

  async #hitStore({ kind, ms }) {
    if (kind === 0) return;
    const { s3 } = this.#scene;
    this.faults.push(kind === 1 ? 'S3 loses answers' : 'S3 is down');
    const slowDown = { status: 503, headers: {}, body: Buffer.from('<Error><Code>SlowDown</Code></Error>') };
    s3.intercept = () => (kind === 1 ? 'drop' : slowDown);
    // More than the nanny keeps in memory, so it stops reading the watch.
    this.#largeValues = 6;
    await delay(ms);
    if (kind === 4) {
      this.faults.push('compaction');
      const revision = (await this.#scene.revision().catch(() => 0)) - this.between(0, 20);
      await this.#scene.client.call('compact', { revision: String(revision) }).catch(() => undefined);
    }
    s3.intercept = () => undefined;
  }

  async #hitShipper({ kind, ms }) {
    const [scene, before] = [this.#scene, this.#shipper];
    if (kind === 0) return await delay(ms);
    if (kind <= 2) {
      this.faults.push('the shipping member restarts');
      return await restart(scene, before, ms / 2);
    }
    this.faults.push('the shipping member hangs and another takes over');
    process.kill(-scene.cluster.nanny(before).pid, 'SIGSTOP');
    await delay(ms);
    // The control plane's record is old, so the successor ships revisions again.
    this.#shipper = Object.keys(clockErrors).find((name) => name !== before)!;
    await scene.post(this.#shipper, '/v1/backup', this.#order);
    process.kill(-scene.cluster.nanny(before).pid, 'SIGCONT');
    await until('the old shipping member to stop', () => scene.post(before, '/v1/backup', { ship: false }));
  }

  async #full() {
    const startedAt = new Date().toISOString();
    const backupId = ulidOf(Date.now(), '');
    const full = await this.#scene.full(steady, `c1/${this.#tenant}/1/full/${backupId}.snap`);
    this.#backups.unshift({ ...full, backupId, startedAt, tenantId: this.#tenant, incarnation: 1 });
    return { backupId, revision: full.revision };
  }

  async #newChain() {
    const { backupId: chain, revision: afterRevision } = await this.#full();
    this.#order = {
      ship: true,
      chain,
      bucket: bucketName,
      prefix: `c1/${this.#tenant}/1/delta/`,
      afterRevision,
    };
    await this.#scene.post(this.#shipper, '/v1/backup', this.#order);
  }
}
