import { cp, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { peerUrl } from '../../../contracts/etcd/addresses.ts';
import { messageOf } from '../../../contracts/lib/errors.ts';
import type { JoinAnswer, JoinRequest } from '../../../contracts/wire/join.ts';
import type { WorkProgress } from '../../../contracts/wire/work-order.ts';
import { NannyHttpClient } from '../../../lambdas/adapters/nanny-http-client.ts';
import type { TenantRecord } from '../../../lambdas/model/record/tenant.ts';
import { corruptDb, corruptWal } from '../../../local/chaos/corrupt.ts';
import { bundleNanny } from '../../../node-image/bundle.ts';
import { disarm } from '../../../node-image/src/admin/operations.ts';
import { EtcdClient } from '../../../node-image/src/etcd/client.ts';
import type { ClientTls } from '../../../node-image/src/etcd/grpc.ts';
import { FakeControlPlane } from '../../node-image/src/support/fake-control-plane.ts';
import { bucketName, LocalS3 } from '../../node-image/src/support/local-s3.ts';
import { NannyProcess } from '../../node-image/src/support/nanny-process.ts';
import { etcdRoot } from '../../node-image/src/support/versions.ts';
import { restoreOrder, workOrder } from './answers.ts';
import { type Boot, type Member, peerUrlsOf, quotaMiB, type Saved, type Testbed } from './testbed.ts';

/**
 * The simulation models a cluster that has run for a while. These flags make a young one behave like that: its log no
 * longer begins at the first entry.
 */
const agedFlags = ['--snapshot-count=16', '--snapshot-catchup-entries=16'];
const value = Buffer.alloc(200, 'v');
const keyVault = { encrypt: async () => '', decrypt: async (_tenant, _purpose, key: string) => key };

/** Bundled nannies with real etcd, called through the control plane's own client. */
export class RealTestbed implements Testbed {
  static #opened = 0;
  readonly nannies = new NannyHttpClient({ keyVault, readTimeoutMs: 10_000 });
  readonly bucket = bucketName;
  readonly now = Date.now;
  readonly sleep = (ms: number) => sleep(ms);
  /** Each testbed has loopback addresses of its own, so that several can run at once. */
  readonly #network = `127.75.${++RealTestbed.#opened}`;
  readonly #s3 = new LocalS3(`${this.#network}.251`, 4751);
  readonly #controlPlane: FakeControlPlane;
  readonly #processes = new Map<string, NannyProcess>();
  readonly #answers = new Map<string, (request: JoinRequest) => Promise<JoinAnswer>>();
  readonly #version: string;
  readonly #dir: string;
  #tenant!: TenantRecord;
  #tls!: ClientTls;
  #written = 0;

  private constructor(version: string, dir: string) {
    this.#version = version;
    this.#dir = dir;
    const where = { ip: `${this.#network}.250`, port: 4750, s3Url: this.#s3.url };
    this.#controlPlane = new FakeControlPlane({ ...where, tenantId: 'acme', members: {}, version, quotaMiB });
    this.#controlPlane.answerJoin = (request) => this.#answers.get(request.memberName)!(request);
  }

  static async open(version: string): Promise<RealTestbed> {
    const bed = new RealTestbed(version, await mkdtemp(join(tmpdir(), 'nanny-contract-')));
    await Promise.all([bundleNanny(join(bed.#dir, 'nanny.mjs')), bed.#s3.start(), bed.#controlPlane.start()]);
    const { ca, cert, key } = await bed.#controlPlane.controlPlaneLeaf();
    const pki = { caBundle: ca, controlPlaneCertificate: cert, controlPlaneKey: key };
    bed.#tenant = { tenantId: 'acme', pki } as TenantRecord;
    bed.#tls = await bed.#controlPlane.tenantClient('root');
    return bed;
  }

  async launch(): Promise<Member> {
    const number = Object.keys(this.#controlPlane.members).length + 1;
    const [name, ip] = [`m${String(number).padStart(8, '0')}`, `${this.#network}.${number}`];
    this.#controlPlane.members[name] = ip;
    return { tenant: this.#tenant, name, ip, peerUrl: peerUrl(ip) };
  }

  boot(member: Member, boot: Boot): void {
    const restore = restoreOrder(this.bucket, member, boot);
    this.#answers.set(member.name, async (request) => {
      const mode = request.hasData ? 'resume' : boot.mode;
      const order = request.hasData ? undefined : restore;
      const answer = await this.#controlPlane.boot(request, mode, peerUrlsOf(boot.peers), order);
      if (answer.answer === 'boot') answer.etcdArguments.push(...agedFlags);
      return answer;
    });
    this.#start(member);
  }

  argumentsOf(member: Member): string[] {
    return [...this.#controlPlane.etcdArguments(member.name, peerUrlsOf([member])), ...agedFlags];
  }

  async kill({ name }: Pick<Member, 'name'>): Promise<void> {
    const nanny = this.#processes.get(name)!;
    this.#processes.delete(name);
    nanny.killGroup();
    await nanny.exited;
  }

  async restart(member: Member): Promise<void> {
    await this.kill(member);
    this.#start(member);
  }

  write(member: Member): Promise<boolean> {
    const put = { key: Buffer.from(`key/${this.#written++}`), value };
    return this.#asClient(member, (client) => client.call('put', put)).then(
      () => true,
      () => false,
    );
  }

  /**
   * etcd refuses a put that would exceed the quota, and any member may raise the alarm first. So the puts get smaller,
   * and alarms are disarmed, until this member's database has really reached the quota.
   */
  async fill(member: Member): Promise<void> {
    await this.#asClient(member, async (client) => {
      for (let puts = 0; puts < 2_000; puts++) {
        const free = quotaMiB * 2 ** 20 - (await client.status(10_000)).dbSize;
        const put = {
          key: Buffer.from('filler'),
          value: Buffer.alloc(Math.max(3_500, Math.floor(free / 16))),
        };
        const refusal = await client.call('put', put).then(() => undefined, messageOf);
        if (refusal === undefined) continue;
        if (!refusal.includes('database space exceeded')) throw new Error(refusal);
        if (free <= 0) return;
        await disarm(client);
      }
      throw new Error('The database does not reach its quota.');
    });
  }

  async damage(member: Member): Promise<void> {
    // A defragmentation commits the open batch of writes, so that the file has every value.
    await this.#asClient(member, (client) => client.call('defragment', {}));
    corruptDb(join(this.#dir, 'data', member.name));
  }

  damageLog(member: Member): void {
    corruptWal(join(this.#dir, 'data', member.name));
  }

  async isIntact(member: Member): Promise<boolean> {
    const range = { key: Buffer.from('key/'), rangeEnd: Buffer.from('key0'), serializable: true };
    const { kvs } = await this.#asClient(member, (client) => client.call('range', range));
    if (kvs.length === 0) throw new Error(`${member.name} has no keys.`);
    return kvs.every((each) => value.equals(each.value));
  }

  async work(source: Saved | Member, outputKey?: string): Promise<WorkProgress> {
    const worker = await this.launch();
    const volume = join(this.#dir, worker.name);
    if (!('key' in source)) {
      const options = { recursive: true, verbatimSymlinks: true };
      await cp(join(this.#dir, 'data', source.name), join(volume, source.name), options);
    }
    const order = workOrder(this.bucket, this.#version, source, outputKey);
    this.#answers.set(worker.name, (request) => this.#controlPlane.work(request, order));
    await this.#start(worker, { NANNY_WORK: '1', NANNY_DATA_DIR: volume }).exited;
    this.#processes.delete(worker.name);
    return this.#controlPlane.workReports(worker.name).at(-1)!;
  }

  async close(): Promise<void> {
    await Promise.all([...this.#processes.keys()].map((name) => this.kill({ name })));
    await Promise.all([this.#controlPlane.stop(), this.#s3.stop()]);
    await rm(this.#dir, { recursive: true, force: true });
  }

  #start({ name }: Member, change: Record<string, string> = {}): NannyProcess {
    const environment = this.#controlPlane.environment(name, join(this.#dir, 'data'), etcdRoot);
    const nanny = new NannyProcess(join(this.#dir, 'nanny.mjs'), { ...environment, ...change });
    this.#processes.set(name, nanny);
    return nanny;
  }

  async #asClient<T>({ ip }: Member, use: (client: EtcdClient) => Promise<T>): Promise<T> {
    const client = new EtcdClient(`https://${ip}:2379`, this.#tls);
    try {
      return await use(client);
    } finally {
      client.close();
    }
  }
}
