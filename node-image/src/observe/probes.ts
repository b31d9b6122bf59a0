import { clientUrl, peerUrl, ports } from '../../../contracts/etcd/addresses.ts';
import type { Log } from '../../../contracts/lib/log.ts';
import type { Timing } from '../../../contracts/lib/timing.ts';
import { type AuthState, authStateIn } from '../../../contracts/rebuild/auth.ts';
import { unfinishedMs } from '../../../contracts/wire/probes.ts';
import { readLive } from '../disk/live-read.ts';
import type { MemberDisk } from '../disk/member-disk.ts';
import type { EtcdClient } from '../etcd/client.ts';
import type { Identity } from '../pki/store.ts';
import { type Readiness, ReadinessProbe } from '../process/readiness.ts';
import type { RunDirectory } from '../process/run-directory.ts';
import { LeaseSizes } from './lease-size.ts';
import { LoadProbe } from './load.ts';
import { MemoryKills } from './memory-kill.ts';
import { LatencyProbe } from './metrics.ts';
import { type Observation, Observer } from './observer.ts';
import { ProbeHistory } from './probe-history.ts';
import { RefusalLog } from './refusal-log.ts';
import { quotaIn, type StatusSeen } from './status.ts';

interface ProbeOptions {
  readonly ip: string;
  readonly etcdEnvironment: Readonly<Record<string, string | undefined>>;
  readonly disk: Pick<MemberDisk, 'saved' | 'database'>;
  readonly runDirectory: Pick<RunDirectory, 'read'>;
  readonly log: Log;
  readonly timing: Timing;
}

const answerWithinMs = 500;

/** Everything that observes a member's etcd. */
export class Probes {
  readonly readiness: ReadinessProbe;
  readonly metrics: LatencyProbe;
  readonly kills: MemoryKills;
  readonly history = new ProbeHistory();
  readonly #observer: Observer;
  readonly #load = new LoadProbe();
  readonly #refusals: RefusalLog;
  readonly #leaseSizes: LeaseSizes;
  readonly #disk: ProbeOptions['disk'];
  readonly #nowMs: () => number;
  #lastAuth: { readonly pid: number; readonly state: AuthState } | undefined;

  constructor(
    { ip, etcdEnvironment, disk, runDirectory, log, timing }: ProbeOptions,
    identity: () => Identity,
    localUrl: () => string,
  ) {
    const metricsUrl = `https://${ip}:${ports.metrics}`;
    this.#disk = disk;
    this.#nowMs = () => timing.now().getTime();
    this.#observer = new Observer(clientUrl(ip), peerUrl(ip), identity, localUrl);
    this.readiness = new ReadinessProbe(metricsUrl, identity);
    this.metrics = new LatencyProbe(metricsUrl, () => this.readiness.agent(), this.#observer, log);
    this.metrics.onProbe = (kind, ms) => this.history.add(kind, ms, performance.now());
    this.kills = new MemoryKills(etcdEnvironment.GOMEMLIMIT, this.#nowMs);
    this.#refusals = new RefusalLog(() => runDirectory.read('etcd.refusals'));
    this.#leaseSizes = new LeaseSizes(() => this.etcd(), disk.database);
  }

  /** The shared client for small calls, by default to this member. */
  readonly etcd = (url?: string): EtcdClient => this.#observer.client(url);

  /** The current state of this member and of its peers. */
  readonly cluster = (): Promise<Observation> => this.#observer.observe(this.#nowMs, 0);

  /** The check includes a linearizable read, so it is a probe too. */
  async checkReadiness(): Promise<Readiness> {
    const askedAt = performance.now();
    const readiness = await this.readiness.check();
    const atMs = performance.now();
    this.history.add('read', readiness.readProblem === undefined ? atMs - askedAt : unfinishedMs, atMs);
    return readiness;
  }

  /** etcd binds the port before it serves clients, and connections queue there. Only a response shows that it serves. */
  async takesClients(): Promise<boolean> {
    const [answer] = await Promise.allSettled([this.etcd().status(answerWithinMs)]);
    return answer.status === 'fulfilled';
  }

  /**
   * The status of an unknown server that answers on this member's address while the member's etcd is not running.
   * Clients reach that server too, and it may belong to another cluster (safety rule S9).
   */
  async unknownServer(): Promise<StatusSeen> {
    const { self } = await this.cluster();
    return { alarms: [], ...(self && { self }) };
  }

  async observe(pid: number, viewMaxAgeMs: number): Promise<StatusSeen> {
    const scraping = this.metrics.sample(this.#nowMs()).catch(() => undefined);
    const observing = this.#observer.observe(this.#nowMs, viewMaxAgeMs);
    const [{ self, ...seen }, load] = await Promise.all([observing, this.#load.sample(pid, this.#nowMs())]);
    const latency = self && (await scraping); // Waiting for a hung etcd's metrics would delay the status.
    const readProblem = this.readiness.last?.readProblem;
    const { revisions, watchers } = this.metrics;
    this.kills.note(pid, { memoryBytes: load?.memoryBytes, watchers, dbSize: self?.dbSize });
    this.#noteCpu();
    const dbSizeQuota = self?.dbSizeQuota ?? quotaIn(this.#disk.saved?.etcdArguments ?? []);
    const auth = this.#authState(pid);
    const largeLease = auth?.isAuthEnabled && self && self.leader === self.etcdId && this.#largeLease();
    const refusedClients = [...this.#refusals.update(this.metrics.deniedReads, new Date(this.#nowMs()))];
    return {
      ...seen,
      ...(self && { self: { ...self, ...(dbSizeQuota !== undefined && { dbSizeQuota }) } }),
      ...(self && latency && { latency: { ...latency, applyLag: self.raftIndex - self.raftAppliedIndex } }),
      ...(load && { load }),
      ...revisions,
      ...auth,
      ...(largeLease && { largeLease }),
      ...(refusedClients.length > 0 && { refusedClients }),
      ...(readProblem !== undefined && { readProblem }),
    };
  }

  /**
   * Read from the file, because AuthStatus goes through Raft (server/etcdserver/v3_server.go), and no metric shows whether
   * authentication is on. If a commit disturbs the read, the last state counts, so that no change is reported.
   */
  #authState(pid: number): AuthState | undefined {
    const state = readLive(this.#disk.database, authStateIn);
    if (state !== undefined) this.#lastAuth = { pid, state };
    return this.#lastAuth?.pid === pid ? this.#lastAuth.state : undefined;
  }

  /** The result of the last count. The next one runs in the background. */
  #largeLease(): StatusSeen['largeLease'] {
    const { keys, writes } = this.metrics;
    if (keys !== undefined && writes) void this.#leaseSizes.check({ keys, ...writes }, this.#nowMs());
    return this.#leaseSizes.large;
  }

  #noteCpu(): void {
    const { user, system } = process.cpuUsage();
    const nannySeconds = (user + system) / 1e6;
    // `LoadProbe` measures both processes together.
    const etcdSeconds = (this.#load.cpuSeconds ?? nannySeconds) - nannySeconds;
    this.history.addCpu({ atMs: performance.now(), etcdSeconds, nannySeconds });
  }

  close(): void {
    this.#observer.close();
    this.readiness.close();
  }
}
