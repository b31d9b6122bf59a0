import { messageOf } from '../../../contracts/lib/errors.ts';
import type { Log } from '../../../contracts/lib/log.ts';
import type { HashKvAnswer, NannyStatus } from '../../../contracts/wire/admin.ts';
import type { RunDirectory } from '../process/run-directory.ts';

export interface CompactionCheckDeps {
  readonly own: () => HashKvAnswer[];
  /** Undefined for a nanny of an earlier release. */
  readonly ofNanny: (clientUrl: string) => Promise<HashKvAnswer[] | undefined>;
  readonly ofEtcd: (clientUrl: string, revision: number) => Promise<HashKvAnswer>;
  readonly raiseCorrupt: (etcdId: string) => Promise<unknown>;
  readonly runDirectory: Pick<RunDirectory, 'read' | 'write'>;
  readonly log: Log;
}

const checkEachMs = 5_000;
/** An etcd that has not finished a compaction would compute its hash again, so it gets this much time. */
const finishMs = 60_000;

/**
 * Compares the hashes that the members compute while they compact, and raises the alarm CORRUPT if they differ. This
 * replaces etcd's `CompactHashCheck` (server/etcdserver/corrupt.go), which makes a restarted or new member hash its whole
 * database every minute until the next compaction. Here, a member without the hash abstains.
 */
export class CompactionCheck {
  readonly #deps: CompactionCheckDeps;
  #nextAt = 0;
  #checkedRevision = 0;
  /** The compaction for which nannies of earlier releases are bypassed next. */
  #forEtcd: { revision: number; atMs: number } | undefined;

  constructor(deps: CompactionCheckDeps) {
    this.#deps = deps;
  }

  /** This member's hashes, for the leader's nanny. */
  own(): HashKvAnswer[] {
    const disputed = Number(this.#deps.runDirectory.read('disputed-compaction'));
    return this.#deps.own().filter(({ hashRevision }) => hashRevision > disputed);
  }

  /**
   * Under the alarm CORRUPT, the control plane compares the members' present data. The hashes of the compactions until then
   * are withdrawn, so that no later leader raises the alarm again for a difference that has been dealt with.
   */
  noteAlarms({ alarms, compactRevision = 0 }: Pick<NannyStatus, 'alarms' | 'compactRevision'>): void {
    if (!alarms.some(({ alarm }) => alarm === 'CORRUPT')) return;
    const newest = Math.max(compactRevision, ...this.#deps.own().map(({ hashRevision }) => hashRevision));
    this.#deps.runDirectory.write('disputed-compaction', String(newest));
  }

  /** Call this with each status. Only the leader's nanny compares. */
  async next({ at, self, view }: NannyStatus): Promise<void> {
    const nowMs = Date.parse(at);
    if (!self || !view || self.leader !== self.etcdId || nowMs < this.#nextAt) return;
    this.#nextAt = Number.POSITIVE_INFINITY;
    const peers = view.members.flatMap(({ etcdId, clientUrls: [url] }) =>
      etcdId === self.etcdId || url === undefined ? [] : { etcdId, url },
    );
    await this.#check(self.etcdId, peers, nowMs).catch((error) =>
      this.#deps.log.warn(`The hashes of a compaction could not be compared: ${messageOf(error)}`),
    );
    this.#nextAt = nowMs + checkEachMs;
  }

  async #check(ownId: string, peers: { etcdId: string; url: string }[], nowMs: number): Promise<void> {
    const { ofNanny, ofEtcd, raiseCorrupt, log } = this.#deps;
    const unchecked = this.own().filter(({ hashRevision }) => hashRevision > this.#checkedRevision);
    if (unchecked.length === 0) return;
    const due = this.#dueForEtcd(unchecked.at(-1)!.hashRevision, nowMs);
    const ask = async (url: string) => (await ofNanny(url)) ?? (due ? [await ofEtcd(url, due)] : []);
    const answers = await Promise.all(peers.map(({ url }) => ask(url).catch(() => [])));
    for (const mine of unchecked) {
      const hashes = new Map([[ownId, mine.hash]]);
      for (const [n, { etcdId }] of peers.entries()) {
        const theirs = answers[n]!.find((each) => isSameCompaction(each, mine));
        if (theirs) hashes.set(etcdId, theirs.hash);
      }
      const outliers = outliersIn(hashes, peers.length + 1);
      if (outliers.length > 0)
        log.error('The hashes of a compaction differ', { ...mine, hashes: Object.fromEntries(hashes) });
      for (const etcdId of outliers) await raiseCorrupt(etcdId);
      if (outliers.length > 0 || hashes.size > peers.length) this.#checkedRevision = mine.hashRevision;
    }
  }

  /** Returns each revision at most once, a minute after it was first given. */
  #dueForEtcd(newest: number, nowMs: number): number | undefined {
    const waiting = this.#forEtcd;
    if (waiting !== undefined && nowMs >= waiting.atMs) {
      waiting.atMs = Number.POSITIVE_INFINITY;
      return waiting.revision;
    }
    if (waiting === undefined || (!Number.isFinite(waiting.atMs) && newest > waiting.revision))
      this.#forEtcd = { revision: newest, atMs: nowMs + finishMs };
    return undefined;
  }
}

const isSameCompaction = (a: HashKvAnswer, b: HashKvAnswer): boolean =>
  a.hashRevision === b.hashRevision && a.compactRevision === b.compactRevision;

/** The members outside the majority, or member 0 if there is none, as in etcd's `checkPeerHashes`. */
function outliersIn(hashes: ReadonlyMap<string, number>, members: number): string[] {
  const groups = [...Map.groupBy(hashes.keys(), (etcdId) => hashes.get(etcdId)).values()];
  if (groups.length === 1) return [];
  const majority = groups.find(({ length }) => length > members / 2);
  return majority ? groups.filter((group) => group !== majority).flat() : ['0'];
}
