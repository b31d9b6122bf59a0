import { messageOf } from '../../../contracts/lib/errors.ts';
import type { Log } from '../../../contracts/lib/log.ts';
import type { HashKvAnswer, NannyStatus } from '../../../contracts/wire/admin.ts';
import type { RunDirectory } from '../process/run-directory.ts';

export interface CompactionCheckDeps {
  /** The hashes that this member's etcd has logged, oldest first. */
  readonly own: () => HashKvAnswer[];
  /** The same from another member's nanny. */
  readonly ofNanny: (clientUrl: string) => Promise<HashKvAnswer[]>;
  readonly raiseCorrupt: (etcdId: string) => Promise<unknown>;
  readonly runDirectory: Pick<RunDirectory, 'read' | 'write'>;
  readonly log: Log;
}

interface Peer {
  readonly etcdId: string;
  readonly url: string;
}

const checkEachMs = 5_000;

/**
 * Compares the hashes that the members compute while they compact, and raises the alarm CORRUPT if they differ. This
 * replaces etcd's `CompactHashCheck` (server/etcdserver/corrupt.go), which makes a restarted or new member hash its whole
 * database every minute until the next compaction. Here, a member without the hash abstains.
 */
export class CompactionCheck {
  readonly #deps: CompactionCheckDeps;
  #isChecking = false;
  #nextCheckMs = 0;
  /** The compactions up to this revision need no further comparison. */
  #checkedRevision = 0;

  constructor(deps: CompactionCheckDeps) {
    this.#deps = deps;
  }

  /** This member's hashes for the comparison, without those that `noteAlarms` has excluded. */
  own(): HashKvAnswer[] {
    const disputed = Number(this.#deps.runDirectory.read('disputed-compaction'));
    return this.#deps.own().filter(({ hashRevision }) => hashRevision > disputed);
  }

  /**
   * Call this with each observation. Under the alarm CORRUPT, the control plane compares the members' present data. So
   * the compactions up to then are excluded from this check. Otherwise a later leader would raise the alarm again for a
   * difference that has been dealt with.
   */
  noteAlarms({ alarms, compactRevision = 0 }: Pick<NannyStatus, 'alarms' | 'compactRevision'>): void {
    if (!alarms.some(({ alarm }) => alarm === 'CORRUPT')) return;
    const newest = Math.max(compactRevision, ...this.#deps.own().map(({ hashRevision }) => hashRevision));
    this.#deps.runDirectory.write('disputed-compaction', String(newest));
  }

  /** Call this with each status. Only the leader's nanny compares. */
  async next({ at, self, view }: NannyStatus): Promise<void> {
    const nowMs = Date.parse(at);
    const isLeader = self !== undefined && self.leader === self.etcdId;
    if (!isLeader || !view || this.#isChecking || nowMs < this.#nextCheckMs) return;
    this.#isChecking = true;
    const peers = view.members.flatMap(({ etcdId, clientUrls: [url] }) =>
      etcdId === self.etcdId || url === undefined ? [] : { etcdId, url },
    );
    await this.#check(self.etcdId, peers).catch((error) =>
      this.#deps.log.warn(`The hashes of a compaction could not be compared: ${messageOf(error)}`),
    );
    this.#isChecking = false;
    this.#nextCheckMs = nowMs + checkEachMs;
  }

  async #check(ownId: string, peers: Peer[]): Promise<void> {
    const { ofNanny, raiseCorrupt, log } = this.#deps;
    const unchecked = this.own().filter(({ hashRevision }) => hashRevision > this.#checkedRevision);
    if (unchecked.length === 0) return;
    // A member that does not answer abstains.
    const answers = await Promise.all(peers.map(({ url }) => ofNanny(url).catch(() => [])));
    const memberCount = peers.length + 1;
    for (const mine of unchecked) {
      const hashes = new Map([[ownId, mine.hash]]);
      for (const [n, { etcdId }] of peers.entries()) {
        const theirs = answers[n]!.find((each) => isSameCompaction(each, mine));
        if (theirs) hashes.set(etcdId, theirs.hash);
      }
      const outliers = outliersIn(hashes, memberCount);
      if (outliers.length > 0)
        log.error('The hashes of a compaction differ', { ...mine, hashes: Object.fromEntries(hashes) });
      for (const etcdId of outliers) await raiseCorrupt(etcdId);
      // A member that has abstained may still be compacting, so the comparison is then repeated.
      const isConclusive = outliers.length > 0 || hashes.size >= memberCount;
      if (isConclusive) this.#checkedRevision = mine.hashRevision;
    }
  }
}

const isSameCompaction = (a: HashKvAnswer, b: HashKvAnswer): boolean =>
  a.hashRevision === b.hashRevision && a.compactRevision === b.compactRevision;

/**
 * The IDs of the members whose hash differs from the majority's. If the hashes differ and none has a majority, the
 * result is the ID 0, which stands for the whole cluster, as in etcd's `checkPeerHashes`.
 */
function outliersIn(hashes: ReadonlyMap<string, number>, memberCount: number): string[] {
  const groups = [...Map.groupBy(hashes.keys(), (etcdId) => hashes.get(etcdId)).values()];
  if (groups.length === 1) return [];
  const majority = groups.find(({ length }) => length > memberCount / 2);
  return majority ? groups.filter((group) => group !== majority).flat() : ['0'];
}
