// The driver on real etcd: one tenant of one member on the local cloud.

import { keyFor } from '../../cli/credentials/client-files.ts';
import { createPki } from '../../lambdas/adapters/pki/x509-pki.ts';
import { unpackTransfer } from '../../lambdas/features/2-records/certificates/routes/transfer.ts';
import { EtcdClient } from '../../node-image/src/etcd/client.ts';
import { type ClientTls, GrpcConnection } from '../../node-image/src/etcd/grpc.ts';
import { streams } from '../../node-image/src/etcd/messages.ts';
import { type TestCloud, world } from '../e2e/support/cloud/cloud.ts';
import { look } from '../e2e/support/cloud/look.ts';
import { deleteTenant, untilGone } from './operations.ts';
import { call, type Etcd, type Site, until, type Watch } from './site.ts';

const pki = createPki({ clock: { now: () => new Date() } });
const { key, csr } = keyFor('client');

/** etcd's answers to a client that lacks the permission, the user or the password (api/v3rpc/rpctypes/error.go). */
const denied =
  /permission denied|user name not found|authentication (failed|is not enabled)|no password user/;
/** A member is restarting, or a user was changed during the call. */
const isTransient = (error) => error.retryable || /revision of auth store is old/.test(error.message);

/** One cluster. It signs its own certificates with the tenant's CA, so that asking etcd is no request to the API. */
class RealEtcd implements Etcd {
  readonly #site: Site;
  readonly #url: string;
  readonly #sign: (user: string) => Promise<ClientTls>;
  readonly #clients = new Map<string, Promise<{ tls: ClientTls; client: EtcdClient }>>();
  #watches = new AbortController();

  constructor(site: Site, url: string, sign: (user: string) => Promise<ClientTls>) {
    this.#site = site;
    this.#url = url;
    this.#sign = sign;
  }

  #of(user: string) {
    if (!this.#clients.has(user))
      this.#clients.set(
        user,
        this.#sign(user).then((tls) => ({ tls, client: new EtcdClient(this.#url, tls) })),
      );
    return this.#clients.get(user)!;
  }

  async #call(user: string, name: string, request: object) {
    const { client } = await this.#of(user);
    let answer: object | undefined;
    await until(
      this.#site,
      `etcd's answer to ${name}`,
      async () => {
        answer = await client
          .call(name, request)
          .catch((error) => (isTransient(error) ? undefined : Promise.reject(error)));
        return answer !== undefined;
      },
      60,
    );
    return answer;
  }

  #works(user: string, name: string, request: object): Promise<boolean> {
    return this.#call(user, name, request).then(
      () => true,
      (error) => (denied.test(error.message) ? false : Promise.reject(error)),
    );
  }

  asRoot(name: string, request: object) {
    return this.#call('root', name, request);
  }

  permits(user: string, action: 'read' | 'write' | 'administer', key = '') {
    const name = { read: 'range', write: 'put', administer: 'userList' }[action];
    return this.#works(user, name, { key: Buffer.from(key) });
  }

  logsIn(name: string, password: string) {
    return this.#works('root', 'authenticate', { name, password });
  }

  async watch(user: string, watched: string, password?: string): Promise<Watch> {
    const login = password && (await this.#call('root', 'authenticate', { name: user, password }));
    const connection = new GrpcConnection(this.#url, (await this.#of(user)).tls, {
      token: () => login?.token,
    });
    const { signal } = this.#watches;
    signal.addEventListener('abort', () => connection.close());
    const { path, request, response } = streams.watch;
    const key = Buffer.from(watched);
    const stream = connection.stream(path, request.encode({ create: { key } }), 600_000, { signal });
    const next = () =>
      stream.next().then(
        ({ value }) => value && response.decode(value),
        () => undefined,
      );
    const first = await next();
    if (!first?.created || first.canceled)
      throw new Error(`${user} cannot watch ${watched}: ${first?.cancelReason}`);
    return {
      isOpen: async () => {
        const { header } = await this.asRoot('put', { key });
        let answer = await next();
        while (answer && Number(answer.header.revision) < Number(header.revision)) answer = await next();
        return answer !== undefined;
      },
    };
  }

  closeWatches(): void {
    this.#watches.abort();
    this.#watches = new AbortController();
  }

  async close(): Promise<void> {
    for (const { client } of await Promise.all(this.#clients.values())) client.close();
    this.#clients.clear();
  }
}

export class CloudSite implements Site {
  tenantId: string;
  readonly world: Site['world'];
  readonly api: Site['api'];
  readonly longestPollMs = 500;
  etcd!: RealEtcd;
  readonly #cloud: TestCloud;

  constructor(cloud: TestCloud, tenantId: string) {
    this.#cloud = cloud;
    this.tenantId = tenantId;
    this.api = cloud.api;
    this.world = { ...world, env: { NANNY_URL: cloud.cloud.url }, stateDir: cloud.stateDir };
  }

  static async create(cloud: TestCloud, tenantId: string): Promise<CloudSite> {
    await cloud.create(tenantId, { members: 1 });
    const site = new CloudSite(cloud, tenantId);
    await site.connect();
    return site;
  }

  async connect(): Promise<void> {
    const { tenantId } = this;
    await this.etcd?.close();
    const [{ endpoints }, { ca }] = await Promise.all([
      call(this, 'GET'),
      this.api.call('exportCa', { tenantId }),
    ]);
    const [authority] = unpackTransfer(ca)!.authorities;
    this.etcd = new RealEtcd(this, endpoints[0], async (user) => {
      const { certificate } = await pki.signClient(authority!, user, csr, 7_200, { tenantId });
      return { ca: authority!.certificate, cert: certificate, key };
    });
  }

  /** Root deletes the users of a sequence, so that the next one finds none. */
  async clear(names: readonly string[]): Promise<void> {
    const { users } = await this.etcd.asRoot('userList', {});
    for (const name of names.filter((each) => users.includes(each)))
      await this.etcd.asRoot('userDelete', { name });
    await this.sweep();
    await until(
      this,
      'an empty list of users',
      async () => (await call(this, 'GET', '/users')).users.length === 0,
    );
    await this.etcd.close();
  }

  sweep(): Promise<void> {
    return look(this.#cloud, this.tenantId);
  }

  /** The local cloud cannot drop a nanny's answer. Instead, the sweep's next write fails, so the answer is not recorded. */
  loseNannyAnswer(): () => void {
    const { faults } = this.#cloud.cloud;
    const { tenantId: event } = this;
    faults.messages = { ...faults.messages, retryAfterSeconds: 1 };
    const match = { function: 'sweep', event, service: 'dynamodb', operation: 'PutItem' };
    faults.add({ match, action: { type: 'deny' }, times: 1 });
    return () => faults.clearOf(event);
  }

  async kill(): Promise<void> {
    for (const { name: member } of (await call(this, 'GET')).members)
      await this.#cloud.cloud.hurt.act({ do: 'stop-task', member, hard: true });
  }

  async move(into: string): Promise<void> {
    const commands = [
      () => this.#cloud.cliBelow('migrate', 'prepare', into, '--from-tenant', this.tenantId),
      () => this.#cloud.cli('migrate', into, '--finish', '--yes'),
    ];
    for (const command of commands) {
      const { code, stderr } = await command();
      if (code === 0) continue;
      // A sweep has noticed a change of root's during the move.
      if (!/Begin again|Run the command again/.test(stderr)) throw new Error(stderr);
      await this.#cloud.cliBelow('migrate', 'abort', into, '--yes');
      await untilGone(this, into);
      return this.move(into);
    }
  }

  leave(tenantId: string): Promise<void> {
    return deleteTenant(this, tenantId, false);
  }
}
