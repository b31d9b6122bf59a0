import { longLog } from '../../../contracts/etcd/memory.ts';
import type { Log } from '../../../contracts/lib/log.ts';
import type { Timing } from '../../../contracts/lib/timing.ts';
import { goMemoryLimitBytes } from '../lib/memory.ts';
import type { LogProgress } from '../observe/metrics.ts';
import { type EtcdCommand, isSameCommand } from '../process/command.ts';
import type { EtcdSupervisor } from '../process/supervisor.ts';
import type { RestartTurn } from './restart-turn.ts';
import type { MemberService } from './service.ts';

const snapshotFlag = /^(--snapshot-count=)(\d+)$/;
const catchUpFlag = /^(--(?:experimental-)?snapshot-catchup-entries=)(\d+)$/;
/**
 * The budget is the memory that the long log may take (`longLog`). The mean size of the entries is taken over at least
 * this share of it, so that a short burst causes no restart.
 */
const sampleShare = 1 / 4;
/**
 * The estimate may exceed the budget by this factor. It is not exact, because the log on disk also has uncommitted
 * entries.
 */
const margin = 4 / 3;
/** A member whose log has taken this share of GOMEMLIMIT does not wait for its turn. */
const urgentShare = 0.8;

/**
 * etcd limits its Raft log by the number of entries, and cannot change that number while it runs. The control plane's
 * flags are safe for entries of the largest size. The nanny starts etcd with a longer log, so that a follower can catch
 * up from it, and returns to those flags if the entries turn out to be too large.
 */
export class RaftLog {
  readonly #limitBytes: number;
  /** The newest samples that cover the entries in etcd's memory, oldest first. */
  #samples: LogProgress[] = [];
  #isLong: boolean;

  /** @param goMemoryLimit without one, the control plane's flags stay as they are */
  constructor(goMemoryLimit: string | undefined) {
    this.#limitBytes = goMemoryLimitBytes(goMemoryLimit);
    this.#isLong = Number.isFinite(this.#limitBytes);
  }

  /** The control plane's arguments for etcd, with the length of the log that suits the entries so far. */
  argumentsFor(ordered: readonly string[], etcdVersion: string): string[] {
    if (!this.#isLong) return [...ordered];
    const { snapshotCount, catchUpEntries } = longLog(this.#limitBytes).limitsOf(etcdVersion);
    const atLeast = (count: number) => (_: string, flag: string, safe: string) =>
      `${flag}${Math.max(count, Number(safe))}`;
    return ordered.map((argument) =>
      argument.replace(snapshotFlag, atLeast(snapshotCount)).replace(catchUpFlag, atLeast(catchUpEntries)),
    );
  }

  /** Whether the entries in etcd's memory have nearly filled it. */
  get isUrgent(): boolean {
    const bytes = (this.#samples.at(-1)?.walBytes ?? 0) - (this.#samples[0]?.walBytes ?? 0);
    return bytes > urgentShare * this.#limitBytes;
  }

  /**
   * Switches to the short log if entries of the current size do not fit into the long one.
   * @returns true when it has switched, which happens once. The caller then restarts etcd.
   */
  note(sample: LogProgress): boolean {
    if (!Number.isFinite(this.#limitBytes)) return false;
    const { entries, bytes: budget } = longLog(this.#limitBytes);
    const last = this.#samples.at(-1);
    // The byte counter starts again at 0 when etcd restarts, but etcd reads the entries since its last snapshot back
    // into memory. So the samples are kept, and shifted so that the last one is at 0.
    if (last && sample.walBytes < last.walBytes) {
      this.#samples = this.#samples.map((each) => ({ ...each, walBytes: each.walBytes - last.walBytes }));
    }
    if (sample.raftIndex !== last?.raftIndex) this.#samples.push(sample);
    // Drops the samples of entries that have left the log in memory.
    while (sample.raftIndex - (this.#samples[1]?.raftIndex ?? sample.raftIndex) >= entries)
      this.#samples.shift();

    const bytesSince = (from: LogProgress) => sample.walBytes - from.walBytes;
    // The size of a full log if all its entries had the mean size of those since this sample.
    const fillFrom = (from: LogProgress) =>
      (bytesSince(from) / (sample.raftIndex - from.raftIndex)) * entries;
    const from = this.#samples.findLast((each) => bytesSince(each) >= sampleShare * budget);
    if (!this.#isLong || from === undefined || fillFrom(from) <= margin * budget) return false;
    this.#isLong = false;
    return true;
  }
}

interface Restart {
  readonly supervisor: EtcdSupervisor;
  /** Asked for each attempt, because an order may change the command meanwhile. */
  readonly command: () => EtcdCommand;
  readonly service: Pick<MemberService, 'restart'>;
  readonly turn: Pick<RestartTurn, 'take'>;
  readonly isUrgent: () => boolean;
  readonly log: Log;
  readonly timing: Timing;
}

const retryMs = 1_000;

/** Restarts etcd in this member's turn, unless another restart has shortened the log by then. */
export async function restartWithShortLog(deps: Restart): Promise<void> {
  const { supervisor, command, service, turn, isUrgent, log, timing } = deps;
  const isNeeded = () => !supervisor.stopping.aborted && !isSameCommand(command(), supervisor.command);
  const restart = async () => {
    if (!isNeeded()) return;
    log.info('Restarting etcd with a shorter Raft log, because its entries are large');
    await service.restart({ command: command() });
  };
  while (isNeeded()) {
    // The restart fails while another one is under way.
    await turn
      .take(restart, isUrgent, supervisor.stopping)
      .catch(() => timing.sleep(retryMs, supervisor.stopping));
  }
}
