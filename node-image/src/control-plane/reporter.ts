import { messageOf } from '../../../contracts/lib/errors.ts';
import type { Log } from '../../../contracts/lib/log.ts';
import { backOffMs, type Timing } from '../../../contracts/lib/timing.ts';
import type { NannyStatus } from '../../../contracts/wire/admin.ts';
import { dataSizeStep, leaderDataBytes } from '../../../contracts/wire/data-size.ts';
import { slowWindowsOf } from '../../../contracts/wire/probes.ts';
import type { JoinClient } from './join-client.ts';

const backOff = { firstMs: 500, maxMs: 15_000 };

/**
 * A token bucket allows this many reports at once and then one per `tokenMs`, so that a flapping cluster cannot flood
 * the control plane.
 */
const burst = 20;
const tokenMs = 3_000;

/**
 * The status is reported when this text changes. It omits measurements that change constantly. They are represented by
 * `signals`, which are either on or off.
 */
export function reportKey(status: NannyStatus, signals: readonly string[] = []): string {
  const members = (status.view?.members ?? []).map((member) => [
    member.etcdId,
    member.name,
    member.isLearner,
    member.reachable,
    member.peerUrls,
    member.clientUrls,
  ]);
  const { etcd, self, alarms, certificates } = status;
  return JSON.stringify([
    etcd.state,
    etcd.restarts,
    etcd.lastExit?.at,
    self && [self.leader, self.isLearner, self.version, self.clusterId, self.storageVersion],
    alarms.map(({ etcdId, alarm }) => `${etcdId} ${alarm}`).sort(),
    status.view?.clusterId,
    members.map((member) => JSON.stringify(member)).sort(),
    certificates && [certificates.notAfter, certificates.issuer, certificates.trusted],
    // Without `shippedRevision`, which changes with each delta.
    status.backup && [status.backup.chain, status.backup.problem !== undefined, status.backup.broken],
    status.downgrade && [status.downgrade.enabled, status.downgrade.targetVersion],
    dataSizeStep(leaderDataBytes(status)),
    status.sealed?.id,
    status.authRevision,
    status.isAuthEnabled,
    status.refusedClients,
    status.largeLease,
    status.maintenance,
    status.outOfService,
    status.quarantined,
    slowWindowsOf(status.probes),
    signals,
  ]);
}

/** Reports changes to the control plane. Only the newest status is sent, and it is retried until it is delivered. */
export class Reporter {
  readonly #client: JoinClient;
  readonly #options: { log: Log; timing: Timing; onLeave: (reason: string) => void };
  readonly #stopping = new AbortController();
  #newest: { status: NannyStatus; key: string } | undefined;
  #tokens = burst;
  #refilledAt = 0;
  #reportedKey: string | undefined;
  /**
   * Identifies the last time that the task's clock needed a check (lib/clock.ts). It is kept when the clock is trusted
   * again, because a change of the key would cause one more report.
   */
  #lastClockCheck = 0;
  #wake: () => void = () => undefined;

  constructor(client: JoinClient, options: { log: Log; timing: Timing; onLeave: (reason: string) => void }) {
    this.#client = client;
    this.#options = options;
  }

  offer(status: NannyStatus, signals: readonly string[] = []): void {
    // The answer to a report also tells the time. When the clock needs a check, this number changes the key, which
    // causes a report.
    this.#lastClockCheck = this.#options.timing.checked?.neededCheck() ?? this.#lastClockCheck;
    const key = reportKey(status, [...signals, `clock ${this.#lastClockCheck}`]);
    this.#newest = { status, key };
    if (key !== this.#reportedKey) this.#wake();
  }

  async run(): Promise<void> {
    const { log, timing, onLeave } = this.#options;
    let failures = 0;
    while (!this.#stopping.signal.aborted) {
      const newest = this.#newest;
      if (newest === undefined || newest.key === this.#reportedKey) {
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
        continue;
      }
      const waitMs = this.#refillTokens();
      if (waitMs > 0) {
        await timing.sleep(waitMs, this.#stopping.signal);
        continue;
      }
      const { status, key } = newest;
      try {
        const { tenantId, memberName } = status;
        const answer = await this.#client.report({ tenantId, memberName, status });
        this.#reportedKey = key;
        this.#tokens -= 1;
        failures = 0;
        if (answer.leave) onLeave(answer.reason ?? 'the control plane no longer needs this member');
      } catch (error) {
        // The control plane may have saved the report although the call failed, so its last known status is now
        // uncertain.
        this.#reportedKey = undefined;
        if (failures === 0) log.warn(`A report could not be sent: ${messageOf(error)}`);
        await timing.sleep(backOffMs(failures, timing, backOff), this.#stopping.signal);
        failures += 1;
      }
    }
  }

  /** Each report uses up a token. @returns how long to wait for one, or 0 if a report may be sent now */
  #refillTokens(): number {
    const now = this.#options.timing.now().getTime();
    const gained = Math.floor((now - this.#refilledAt) / tokenMs);
    if (gained > 0) {
      this.#tokens = Math.min(burst, this.#tokens + gained);
      this.#refilledAt = this.#tokens === burst ? now : this.#refilledAt + gained * tokenMs;
    }
    return this.#tokens > 0 ? 0 : tokenMs - (now - this.#refilledAt);
  }

  stop(): void {
    this.#stopping.abort();
    this.#wake();
  }
}
