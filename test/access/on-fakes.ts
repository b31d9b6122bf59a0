// The driver on the fakes: the real API and controllers in the simulation's world, in virtual time.

import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { compareSync } from 'bcryptjs';
import { type Api, createApi } from '../../cli/deployment/api.ts';
import { specForMove } from '../../cli/migrate/settings.ts';
import { realWorld } from '../../cli/real-world.ts';
import type { World as CliWorld } from '../../cli/system/world.ts';
import { TransientError } from '../../contracts/lib/errors.ts';
import type { FakeAuthStore } from '../fakes/fake-auth-store.ts';
import { copyOfUsers } from '../fakes/sim/copy-of-users.ts';
import { hashAt } from '../fakes/sim/hashes.ts';
import type { SimMember } from '../fakes/sim/sim-member.ts';
import { stateOf } from '../fakes/sim/sim-shipping.ts';
import { World } from '../fakes/sim/world.ts';
import { emptyApiOver } from '../lambdas/api/over-world.ts';
import { signed } from '../lambdas/api/world.ts';
import { hashOf } from './etcdctl.ts';
import { deleteTenant, perform, untilServing } from './operations.ts';
import { call, type Etcd, type Site, until } from './site.ts';

/** Nothing connects to it: `fetch` calls the API in this process. */
const url = 'http://api.invalid';
const sourceBucket = 'old-backups';
const leases = { count: 0, digest: 'none' };
const repoDir = join(import.meta.dirname, '../..');
const machine = realWorld({ env: {}, repoDir, entry: join(repoDir, 'bin/nanny.ts') });

/** The password of each hash that has matched one. */
const known = new Map<string, string>();

function isHashOf(hash: string, password: string): boolean {
  if (hash === hashOf(password)) known.set(hash, password);
  if (!known.has(hash) && compareSync(password, hash)) known.set(hash, password);
  return known.get(hash) === password;
}

/** `isOpPermitted` and `IsAdminPermitted` in etcd's server/auth/store.go. */
function permits(store: FakeAuthStore, user: string, action: string, key = ''): boolean {
  const roles = [...(store.users.get(user)?.roles ?? [])];
  if (!store.isEnabled || roles.includes('root')) return true;
  const [types, wanted] = [{ read: [0, 2], write: [1, 2] }[action] ?? [], Buffer.from(key)];
  const covers = ({ key: from, rangeEnd }) =>
    from.compare(wanted) <= 0 && (rangeEnd[0] === 0 || wanted.compare(rangeEnd) < 0);
  return roles.some((role) =>
    store.roles.get(role)?.some((each) => types.includes(each.type) && covers(each)),
  );
}

/** A deployment, which can fail over from `source`. */
function deploy(source?: World) {
  const sim = new World({ withoutClients: true });
  const { members } = sim;
  const rafts = (memberName: string) => members.members.get(memberName)?.raft;
  members.alter = (status) =>
    status.isAuthEnabled === undefined
      ? status
      : { ...status, authRevision: rafts(status.memberName)!.auth.revision };
  const hashKv = members.hashKv.bind(members);
  members.hashKv = async (target, revision) => ({
    ...(await hashKv(target, revision)),
    leases,
    authRevision: members.atAddress(target.ip)!.raft!.auth.revision,
  });
  const documents = { read: async () => undefined };
  if (source) {
    const { descriptors } = source.control;
    sim.control.sources.set(sourceBucket, { objects: source.members.bucket, descriptors, documents });
  }
  const sourceOf = (bucket: string) => sim.control.sources.get(bucket)!;
  return { sim, app: emptyApiOver(sim, { restoreSources: [sourceBucket], sourceOf }).app };
}

export class FakeSite implements Site {
  tenantId = 'acme';
  readonly longestPollMs = 10_000;
  #here = deploy();
  #watches = 0;

  readonly world: CliWorld = {
    ...machine,
    env: { NANNY_URL: url, NANNY_TOKEN: 'token', AWS_REGION: 'us-east-1', XDG_CACHE_HOME: tmpdir() },
    stateDir: join(tmpdir(), 'no-local-cloud'),
    fetch: async (to, init) => this.#here.app.request(String(to), init, signed()),
    now: () => this.#here.sim.clock.now(),
    sleep: (ms) => this.#here.sim.settle(ms / 1_000),
    awsCredentials: () => Promise.reject(new Error('not in this test')),
    resolves: async () => true,
    addressesOf: async () => [],
  };

  readonly api: Api = createApi(this.world, { url, region: 'us-east-1' } as Api['target']);

  readonly etcd: Etcd = {
    asRoot: (name, request) => this.#store().call(name, request),
    permits: async (user, action, key) => permits(this.#store(), user, action, key),
    logsIn: async (user, password) => {
      const store = this.#store();
      const hash = store.users.get(user)?.hashedPassword;
      return store.isEnabled && hash !== undefined && isHashOf(atob(hash), password);
    },
    // etcd checks a watch only when it begins (`isWatchPermitted` in server/etcdserver/api/v3rpc/watch.go), so it lasts
    // as long as the member's process.
    watch: async () => {
      const serving = () => this.#members().filter(({ disk }) => disk?.up);
      await until(this, 'a member to watch', async () => serving().length > 0);
      const disk = serving()[this.#watches++ % serving().length]!.disk!;
      const { since } = disk;
      return { isOpen: async () => disk.up && disk.since === since };
    },
    closeWatches: () => undefined,
  };

  static async create(members: 1 | 3): Promise<FakeSite> {
    const site = new FakeSite();
    await call(site, 'PUT', '', { spec: { members, clientRefreshSeconds: 0 } });
    await untilServing(site);
    return site;
  }

  /** The errors of functions, and the violations of safety rules. */
  get problems(): string[] {
    const { errors, rules } = this.#here.sim;
    return [...errors.map(String), ...rules.violations];
  }

  #members(): SimMember[] {
    const { members, ecs } = this.#here.sim;
    return ecs.alive(this.tenantId).flatMap(({ memberName }) => members.members.get(memberName) ?? []);
  }

  #store(): FakeAuthStore {
    return this.#members().findLast(({ raft }) => raft)!.raft!.auth;
  }

  async sweep(): Promise<void> {
    await this.#here.sim.dispatcher.enqueue(this.tenantId, 'sweep');
    await this.world.sleep(1_000);
  }

  loseNannyAnswer(): () => void {
    const { members } = this.#here.sim;
    const heal = () => void Reflect.deleteProperty(members, 'applyUsers');
    members.applyUsers = async (...order) => {
      heal();
      await members.applyUsers(...order);
      throw new TransientError('The nanny did not answer in time.');
    };
    return heal;
  }

  async kill({ withDisks }: { withDisks: boolean }): Promise<void> {
    const { sim } = this.#here;
    // A tenant without any backup cannot be recovered, and a descriptor follows a change within moments.
    if (withDisks) await this.#awaitBackup();
    sim.diskless = withDisks;
    for (const { task } of this.#members()) sim.ecs.end(task, 'The host has failed', 'fault');
    await this.world.sleep(1_000);
    sim.diskless = false;
  }

  async #awaitBackup(): Promise<void> {
    await until(this, 'a backup', async () => (await call(this, 'GET', '/backups')).backups.length > 0);
    await this.world.sleep(1_000);
  }

  /** The requests of cli/migrate/, which itself needs a real etcd. */
  async move(into: string): Promise<void> {
    const { api, tenantId } = this;
    const [old, member] = [await call(this, 'GET'), this.#members()[0]!];
    const { ca } = await api.call('exportCa', { tenantId });
    const address = { url, region: 'us-east-1' };
    const oldTenant = { ...address, tenantId, id: old.id, generation: old.generation };
    const migrateFrom = {
      clusterId: old.clusterId,
      etcdVersion: old.version,
      endpoints: old.endpoints,
      bytes: 1_000,
    };
    const spec = specForMove(old.spec, [old.spec.version], {});
    const { id } = await api.call('putArrival', {
      tenantId: into,
      body: { ca, oldTenant, spec, migrateFrom },
    });
    const migration = async () => (await api.call('getTenant', { tenantId: into })).migration!;
    const post = (path: string, body?: object) =>
      api.call({ method: 'POST', path: `/v1/tenants/${into}/migration/${path}`, body });
    await until(this, 'the new members', async () => (await migration()).stage === 'waiting');
    const { tenant, upload } = await post('attempts', { kind: 'cutover', limitSeconds: 300 });
    const departure = {
      id: old.id,
      to: { ...address, tenantId: into, id },
      fence: tenant.migration.attempt.fence,
    };
    await api.call('putDeparture', { tenantId, body: { ...departure, state: 'held' } });
    const again = await api.call('exportCa', { tenantId });
    try {
      await api.call('putArrival', { tenantId: into, body: { ...again, oldTenant } });
    } catch (error) {
      if (!/Begin again/.test(String(error))) throw error;
      await post('attempts/1/cancel', { reason: 'the users have changed', fenceIsLifted: true });
      await api.call('putDeparture', { tenantId, body: { ...departure, state: 'released' } });
      await deleteTenant(this, into, false);
      await untilServing(this);
      return this.move(into);
    }

    const { auth } = member.raft!;
    const { content, revision } = stateOf(member.raft!, member.disk!);
    this.#here.sim.members.bucket.put(upload.key, { content, revision, users: copyOfUsers(auth) });
    const expected = {
      revision,
      hash: hashAt(revision),
      compactRevision: 0,
      leases,
      authRevision: auth.revision,
    };
    await post('attempts/1/copy', { sha256: 'f'.repeat(64), bytes: 1_000, graceSeconds: 3_600, expected });
    await until(this, 'the copy', async () => (await migration()).attempt!.state === 'verified');
    await post('attempts/1/commit');
    for (const state of ['moved', 'stopping'] as const)
      await api.call('putDeparture', { tenantId, body: { ...departure, state } });
    this.tenantId = into;
    await untilServing(this);
    await this.#awaitBackup();
    await post('finish', { source: 'unchanged' });
  }

  /** The old deployment stops at once: its clock is no longer run. */
  async failOver(): Promise<void> {
    await this.#awaitBackup();
    const { sim: old } = this.#here;
    this.#here = deploy(old);
    const { sim } = this.#here;
    await this.world.sleep(old.clock.nowMs - sim.clock.nowMs + 61_000);
    // IDs count up in each world, and must not repeat.
    for (const last = old.ids.ulid(); sim.ids.ulid() < last; );
    // Simulated workers read only their own deployment's bucket.
    const [from, to] = [old.members.bucket, sim.members.bucket];
    for (const key of from.snapshotKeys()) to.put(key, from.at(key)!.snapshot);
    await perform(this, `/v1/sources/${sourceBucket}/tenants/${this.tenantId}/restore`, {
      oldClusterStopped: true,
    });
    await to.remove(from.snapshotKeys());
  }
}
