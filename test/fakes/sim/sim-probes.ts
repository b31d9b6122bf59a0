import { type ProbeResults, unfinishedMs, windowSeconds } from '../../../contracts/wire/probes.ts';
import { ProbeHistory } from '../../../node-image/src/observe/probe-history.ts';
import type { SimMember } from './sim-member.ts';

/** What a member's probes measure, in ms, and the cores that its etcd and its nanny use. */
export interface Latencies {
  readonly read: number;
  readonly disk: number;
  readonly processor: number;
  readonly cores: number;
  readonly nannyCores?: number;
}

const normal: Latencies = { read: 3, disk: 4, processor: 15, cores: 0.02 };

/** As measured with `nanny chaos` on real etcd. `load` is a client that saturates the member. */
export const slowed = {
  disk: { ...normal, read: 200, disk: 400 },
  processor: { ...normal, read: 400, processor: 600 },
  network: { ...normal, read: 400 },
  load: { read: 600, disk: 20, processor: 400, cores: 64 },
  // The rest are assumed: a client's burst that takes most of a small member's processor, a slow disk under load, and
  // load during a snapshot, which leaves etcd a third of that processor.
  burst: { ...normal, read: 400, cores: 0.4 },
  'busy-disk': { ...normal, read: 200, disk: 400, cores: 64 },
  'load-and-snapshot': { read: 700, disk: 20, processor: 400, cores: 0.16, nannyCores: 0.32 },
} satisfies Record<string, Latencies>;

const unanswered: Latencies = { ...normal, read: unfinishedMs };

/** Undefined while the nanny discards its probes. Every read waits for the leader. */
export function latenciesOf(member: SimMember, leader: SimMember | undefined): Latencies | undefined {
  const { state, maintenance, raft, disk, slow } = member;
  if (!['ready', 'not-ready'].includes(state) || maintenance || !raft || !disk) return undefined;
  if (!raft.linearizable(disk) || disk.blocked) return unanswered;
  if (slow) return slowed[slow];
  return leader?.slow ? slowed.network : normal;
}

/** Keeps only the changes of a member's latencies, and replays them through the nanny's own code when it is asked. */
export class SimProbes {
  #changes: { atMs: number; latencies: Latencies }[] = [];

  /** @returns whether the results will change during the next minute */
  note(latencies: Latencies | undefined, nowMs: number): boolean {
    if (latencies === undefined) this.#changes = [];
    else if (latencies !== this.#changes.at(-1)?.latencies) this.#changes.push({ atMs: nowMs, latencies });
    while (nowMs - (this.#changes[1]?.atMs ?? nowMs) > windowSeconds.minute * 1_000) this.#changes.shift();
    const [first] = this.#changes;
    return (
      this.#changes.length > 1 ||
      (first !== undefined && first.latencies !== normal && nowMs - first.atMs < 20_000)
    );
  }

  resultsAt(nowMs: number): ProbeResults {
    const last = this.#changes.at(-1);
    if (last?.latencies === normal && nowMs - last.atMs >= windowSeconds.minute * 1_000) return normalMinute;
    const seconds: Latencies[] = [];
    for (let agoS = windowSeconds.minute - 1; agoS >= 0; agoS--) {
      const change = this.#changes.findLast(({ atMs }) => atMs <= nowMs - agoS * 1_000);
      if (change) seconds.push(change.latencies);
    }
    const key = seconds.map((each) => kinds.indexOf(each)).join('');
    if (replayed.size > 10_000) replayed.clear();
    if (!replayed.has(key)) replayed.set(key, replay(seconds));
    return replayed.get(key)!;
  }
}

const kinds = [normal, unanswered, ...Object.values(slowed)];
const normalMinute = replay(Array(windowSeconds.minute).fill(normal));
const replayed = new Map<string, ProbeResults>();

function replay(seconds: readonly Latencies[]): ProbeResults {
  const history = new ProbeHistory();
  let [etcdSeconds, nannySeconds] = [0, 0];
  for (const [second, latencies] of seconds.entries()) {
    const atMs = second * 1_000;
    for (const kind of ['read', 'disk', 'processor'] as const) history.add(kind, latencies[kind], atMs);
    etcdSeconds += latencies.cores;
    nannySeconds += latencies.nannyCores ?? 0;
    history.addCpu({ atMs, etcdSeconds, nannySeconds });
  }
  return history.resultsAt((seconds.length - 1) * 1_000);
}
