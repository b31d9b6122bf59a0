import { statSync } from 'node:fs';
import { defragmentLimitMs, restartLimitMs } from '../../../contracts/etcd/maintenance.ts';
import { messageOf, TransientError } from '../../../contracts/lib/errors.ts';
import type { Log } from '../../../contracts/lib/log.ts';
import type { Timing } from '../../../contracts/lib/timing.ts';
import type { NannyStatus, ServiceOrder } from '../../../contracts/wire/admin.ts';
import type { MemberDisk } from '../disk/member-disk.ts';
import type { Observation } from '../observe/observer.ts';
import type { EtcdCommand } from '../process/command.ts';
import type { RunDirectory } from '../process/run-directory.ts';
import type { EtcdSupervisor } from '../process/supervisor.ts';
import type { ClientGate } from './client-gate.ts';
import { stopGraceMs } from './grace.ts';

export interface ServiceDeps {
  /** @throws ControlPlaneError if etcd must not run */
  readonly supervisor: () => Pick<EtcdSupervisor, 'view' | 'command' | 'swap' | 'stopping'>;
  /** Behind the closed gate, etcd runs and votes, but clients cannot connect. The gate changes only when etcd starts. */
  readonly gate: Pick<ClientGate, 'isClosed'>;
  readonly disk: Pick<MemberDisk, 'database' | 'hasQuarantine' | 'saveQuarantine'>;
  /** Transfers leadership, and ends the nanny's own reads that etcd would wait for. */
  readonly release: () => Promise<unknown>;
  readonly onChange: () => void;
  readonly runDirectory: RunDirectory;
  readonly log: Log;
  readonly timing: Timing;
}

type Work = 'restart' | 'defragmentation';

/** Planned work that the status reports, so that the control plane does not take the member for failed until `untilMs`. */
interface Maintenance {
  readonly work: Work;
  readonly sinceMs: number;
  readonly untilMs: number;
}

export interface Restart {
  /** @default the running one */
  readonly command?: EtcdCommand;
  /** Runs while etcd is stopped. */
  readonly meanwhile?: () => Promise<unknown>;
}

const readyPollMs = 100;

/**
 * Takes the member out of service and back. The control plane moves the DNS record and decides whether the cluster can
 * spare the member (lambdas/features/3-maintenance/membership/plan/out-of-service.ts). Only a stop of etcd closes open connections: it
 * sends each client an HTTP/2 GOAWAY, and answers the requests that it has begun.
 *
 * Clients are kept away for planned work (`during`, `sendClientsAway`), or by an order of the control plane for a member that
 * is slow (`order`) or whose data is suspect (`quarantine`).
 */
export class MemberService {
  readonly #deps: ServiceDeps;
  #maintenance: Maintenance | undefined;
  /** The number of calls of `during` that are running. */
  #runningWorkCount = 0;
  /** 0 unless the control plane has taken the member out of service. */
  #outUntilMs: number;
  #isWorkingWithoutClients = false;
  #isQuarantined: boolean;
  /** Whether etcd served under the alarm CORRUPT at the last status. /readyz fails for as long as that is raised. */
  #servesUnderAlarm = false;

  /** etcd outlives its nanny, so the maintenance of an earlier nanny continues. */
  constructor(deps: ServiceDeps) {
    this.#deps = deps;
    const saved = deps.runDirectory.read('maintenance');
    this.#maintenance = saved === '' ? undefined : (JSON.parse(saved) as Maintenance);
    this.#outUntilMs = Number(deps.runDirectory.read('out-until'));
    this.#isQuarantined = deps.runDirectory.read('quarantine') !== '' || deps.disk.hasQuarantine();
  }

  /** Whether etcd's next start is behind the closed gate. */
  get wantsGateClosed(): boolean {
    return this.#isOrderedOut || this.#isWorkingWithoutClients;
  }

  /** Whether clients are kept away for another reason than planned work. */
  get isOut(): boolean {
    return this.#isOrderedOut || (this.#deps.gate.isClosed && this.#maintenance === undefined);
  }

  get view(): Pick<NannyStatus, 'outOfService' | 'quarantined'> {
    return { ...(this.isOut && { outOfService: true }), ...(this.#isQuarantined && { quarantined: true }) };
  }

  get #isOrderedOut(): boolean {
    return this.#outUntilMs > 0 || this.#isQuarantined;
  }

  /** Whether clients are kept away for any reason, or are about to be. */
  get isAway(): boolean {
    return this.isOut || this.#maintenance !== undefined;
  }

  /**
   * Takes the member out of service for this long, or back into service if that is 0. Does not wait for the restart,
   * which a slow member may not finish. The order expires, so that a member does not depend on the control plane to
   * return.
   */
  order({ outSeconds }: ServiceOrder): void {
    this.#setOutUntil(outSeconds > 0 ? this.#deps.timing.now().getTime() + outSeconds * 1_000 : 0);
    if (outSeconds === 0 && this.#isQuarantined) this.#setQuarantine(false);
    this.#restartIfGateDiffers();
  }

  /**
   * Takes the member out of service until `order` returns it. This order never expires, and it outlasts a seal and a
   * reseed, because the data stays the same.
   */
  quarantine(): void {
    this.#setQuarantine(true);
    this.#restartIfGateDiffers();
  }

  /** The run directory works while the disk is full or stalls, and the disk outlasts a restart of the container. */
  #setQuarantine(isQuarantined: boolean): void {
    const { runDirectory, disk, log } = this.#deps;
    this.#isQuarantined = isQuarantined;
    runDirectory.write('quarantine', isQuarantined ? 'ordered' : '');
    disk
      .saveQuarantine(isQuarantined)
      .catch((error) => log.warn(`The change of the quarantine could not be saved: ${messageOf(error)}`));
  }

  #setOutUntil(atMs: number): void {
    this.#outUntilMs = atMs;
    this.#deps.runDirectory.write('out-until', String(atMs));
  }

  /** Restarts etcd if the gate is not as wanted. */
  #restartIfGateDiffers(): void {
    const { gate, log } = this.#deps;
    if (gate.isClosed === this.wantsGateClosed || this.#runningWorkCount > 0) return;
    if (gate.isClosed) log.info('Restarting etcd to accept clients again');
    else if (this.#isQuarantined) log.warn("Restarting etcd without clients: this member's data is suspect");
    else log.warn('Restarting etcd without clients: this member is slow');
    this.restart().catch((error) => log.warn(`etcd was not restarted: ${messageOf(error)}`));
  }

  /**
   * Called for each status. Ends the maintenance and the order when they are over, and then opens the gate as soon as the
   * cluster can spare this member for a restart.
   * @returns the maintenance, for the status
   */
  advance(etcd: NannyStatus['etcd'], seen: Observation): Work | undefined {
    // The order also ends when etcd is stopped for a replacement of the cluster, because this member may be the only one
    // of the new cluster.
    const isOrderOver = etcd.state === 'stopped' || this.#deps.timing.now().getTime() >= this.#outUntilMs;
    if (this.#outUntilMs > 0 && isOrderOver) this.#setOutUntil(0);
    this.#servesUnderAlarm = seen.self !== undefined && seen.alarms.some(({ alarm }) => alarm === 'CORRUPT');
    this.#endMaintenanceIfOver(etcd, seen);
    // A quarantine that has arrived during other work closes the gate now, even if that costs the quorum for a moment.
    const mayRestart = this.#isQuarantined
      ? etcd.pid !== undefined
      : this.#maintenance === undefined && etcd.state === 'ready' && canBeSpared(seen);
    if (mayRestart) this.#restartIfGateDiffers();
    return this.#maintenance?.work;
  }

  #endMaintenanceIfOver({ state, lastExit }: NannyStatus['etcd'], { self }: Observation): void {
    const { timing, runDirectory, log } = this.#deps;
    if (this.#maintenance === undefined) return;
    const { work, sinceMs, untilMs } = this.#maintenance;
    const isReady = (self !== undefined && state === 'ready') || this.#servesUnderAlarm;
    const hasEtcdExited = state === 'stopped' || Date.parse(lastExit?.at ?? '') >= sinceMs;
    const isLate = timing.now().getTime() >= untilMs;
    // The maintenance lasts until the work is done and etcd is ready, unless etcd has exited or the time is up.
    if (!hasEtcdExited && !isLate && (this.#runningWorkCount > 0 || !isReady)) return;
    if (isLate) log.warn(`The ${work} has exceeded its time limit`);
    runDirectory.remove('maintenance');
    this.#maintenance = undefined;
    this.#isWorkingWithoutClients = false;
  }

  /**
   * Runs planned work, and reports it as maintenance in the status. If the member is not ready to begin with, the work
   * is not reported, so that it does not hide a failure.
   */
  async during<T>(work: Work, run: () => Promise<T>): Promise<T> {
    if (this.#maintenance === undefined && this.#isReady()) this.#begin(work);
    this.#runningWorkCount += 1;
    try {
      return await run();
    } finally {
      this.#runningWorkCount -= 1;
      if (this.#runningWorkCount === 0) this.#isWorkingWithoutClients = false;
      this.#deps.onChange();
    }
  }

  /** Resolves when etcd has been started again. @throws ControlPlaneError */
  async restart({ command, meanwhile }: Restart = {}): Promise<void> {
    const supervisor = this.#deps.supervisor();
    await this.during('restart', async () => {
      await this.#deps.release();
      await supervisor.swap(command ?? supervisor.command, stopGraceMs, meanwhile);
    });
  }

  /**
   * Call this within `during`. When it resolves, etcd is ready, and has no clients until the maintenance ends.
   * @throws ControlPlaneError
   */
  async sendClientsAway(): Promise<void> {
    const { timing, log } = this.#deps;
    const [supervisor, maintenance] = [this.#deps.supervisor(), this.#maintenance];
    if (maintenance === undefined) throw notReady();
    log.info(`Restarting etcd without clients for the ${maintenance.work}`);
    this.#isWorkingWithoutClients = true;
    await this.restart();
    while (supervisor.view.state !== 'ready' && this.#maintenance === maintenance) {
      if (supervisor.stopping.aborted) throw notReady();
      await timing.sleep(readyPollMs, supervisor.stopping);
    }
    if (this.#maintenance !== maintenance) throw notReady();
  }

  #isReady(): boolean {
    return this.#deps.supervisor().view.state === 'ready' || this.#servesUnderAlarm;
  }

  #begin(work: Work): void {
    const { disk, timing, runDirectory, onChange } = this.#deps;
    const bytes = statSync(disk.database, { throwIfNoEntry: false })?.size ?? 0;
    const limitMs = restartLimitMs(bytes) + (work === 'defragmentation' ? defragmentLimitMs(bytes) : 0);
    const sinceMs = timing.now().getTime();
    this.#maintenance = { work, sinceMs, untilMs: sinceMs + limitMs };
    runDirectory.write('maintenance', JSON.stringify(this.#maintenance));
    onChange();
  }
}

/** Whether the other voters are a quorum that follows the same leader, or this member is the only voter. */
function canBeSpared({ self, view }: Observation): boolean {
  if (self === undefined || !view?.linearizable) return false;
  const voters = view.members.filter(({ isLearner }) => !isLearner);
  const serving = voters.filter(
    ({ etcdId, status }) => etcdId !== self.etcdId && status?.leader === self.leader,
  );
  return voters.length === 1 || serving.length > voters.length / 2;
}

const notReady = () => new TransientError('etcd is not ready for planned work: try again.');
