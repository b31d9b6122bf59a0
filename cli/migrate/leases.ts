import type { EtcdClient } from '../../node-image/src/etcd/client.ts';
import { EtcdError } from '../../node-image/src/etcd/errors.ts';
import type { JobContext } from '../deployment/job.ts';
import { plural } from '../output/format.ts';
import type { World } from '../system/world.ts';
import { takeRisk } from './risks.ts';
import type { Run } from './run.ts';
import type { Source } from './source.ts';
import { type SourceMember, unlessOfEtcd } from './source-member.ts';

// After the cutover each lease exists in both clusters, and its owner renews only one of the two.

type Cluster = Pick<EtcdClient, 'call'>;

const atOnce = 64;
/** So that the fence is probed in between. */
const perRound = 1_000;
const briefMs = 2_000;
const progressMs = 3_000;

async function forEach(ids: readonly string[], act: (id: string) => Promise<void>): Promise<void> {
  const queue = [...ids];
  const work = async () => {
    for (let id = queue.pop(); id !== undefined; id = queue.pop()) await act(id);
  };
  await Promise.all(Array.from({ length: atOnce }, work)).finally(() => queue.splice(0));
}

const idsOf = async (cluster: Cluster) => (await cluster.call('leaseList', {})).leases.map(({ id }) => id);

/** `granted` is 0 if the lease does not exist. Under the fence, `left` becomes negative, because the revocation fails. */
async function timeOf(cluster: Cluster, id: string, timeoutMs?: number) {
  const { ttl, grantedTtl } = await cluster.call('leaseTimeToLive', { id }, timeoutMs);
  return { left: Number(ttl), granted: Number(grantedTtl) };
}

/** Makes each lease on the tenant last as long as its owner renews it on the source, and no longer. */
export class LeaseFollower {
  readonly #world: World;
  readonly #fencedAt: number;
  /** When each lease is checked next. */
  #due: Map<string, number> | undefined;
  readonly #expired = new Set<string>();
  /** The TTLs of the leases whose owners were last seen on the source. */
  readonly #held = new Map<string, number>();
  #margin = 0;
  /** The number of leases that were revoked, or lost their grace, because their owners are gone. */
  ended = 0;

  constructor(world: World, fencedAt: string) {
    this.#world = world;
    this.#fencedAt = Date.parse(fencedAt);
  }

  /** @param source a member that has just had a quorum @throws EtcdError of the tenant */
  async follow(source: Cluster, tenant: Cluster): Promise<void> {
    this.#due ??= new Map((await idsOf(tenant)).map((id) => [id, 0]));
    const due = this.#due;
    // A new leader adds its election timeout of up to 50 s, and spreads 750 leases over a second (`lessor.Promote`).
    this.#margin ||= 60 + due.size / 500;
    const now = () => this.#world.now().getTime();
    const next = [...due].filter(([, at]) => at <= now()).sort(([, a], [, b]) => a - b);
    let isAnswering = true;
    await forEach(
      next.slice(0, perRound).map(([id]) => id),
      async (id) => {
        const there = isAnswering && (await timeOf(source, id, briefMs).catch(unlessOfEtcd));
        isAnswering &&= there !== undefined;
        const seconds = there ? await this.#follow(id, there, tenant) : 0;
        if (seconds === undefined) due.delete(id);
        else due.set(id, now() + seconds * 1_000);
      },
    );
  }

  /** @returns the seconds until the next check, if there is one */
  async #follow(id: string, there: { left: number; granted: number }, tenant: Cluster) {
    const here = await timeOf(tenant, id);
    const grace = here.left - here.granted;
    this.#held.delete(id);
    if (here.granted === 0) return undefined;
    if (there.left >= 0) {
      this.#expired.delete(id);
      const sinceFence = (this.#world.now().getTime() - this.#fencedAt) / 1_000;
      if (there.granted - there.left <= Math.max(sinceFence, 10)) this.#held.set(id, there.granted);
      if (grace > 0) return Math.min(there.left + 1, grace);
      // The grace has run out, or a recovery of the tenant has dropped it.
      if (here.left < there.left) await tenant.call('leaseKeepAlive', { id });
      return Math.max(here.left, there.left) / 3;
    }
    if (grace <= 0) return undefined;
    // A leader that was suspended reports every lease as expired, until it learns of its successor.
    if (!this.#expired.has(id)) return this.#expired.add(id) && 0;
    // Only a grace beyond the margin shows that no owner has renewed the lease here. A renewal is safe in any case.
    await tenant
      .call(grace > this.#margin ? 'leaseRevoke' : 'leaseKeepAlive', { id })
      .catch((error: unknown) => {
        if (!(error instanceof EtcdError && error.message.includes('lease not found'))) throw error;
      });
    this.ended += 1;
    return undefined;
  }

  /** The TTLs of the leases that were being renewed on the source, and whose owners have not reached the tenant. */
  async leftBehind(tenant: Cluster): Promise<number[]> {
    await forEach([...this.#held.keys()], async (id) => {
      const { left, granted } = await timeOf(tenant, id);
      if (left <= granted) this.#held.delete(id);
    });
    return [...this.#held.values()];
  }
}

/**
 * A renewal returns a lease to its own TTL (`lessor.Renew` clears the checkpoint). Leases that their owners have renewed
 * on the tenant are left alone.
 * @returns how many leases still had the grace
 */
export async function endGrace(context: JobContext, tenant: Cluster): Promise<number> {
  const ids = await idsOf(tenant);
  const count = counter(context, 'Ending the grace', ids.length);
  let ended = 0;
  await forEach(ids, async (id) => {
    count();
    const { left, granted } = await timeOf(tenant, id);
    if (left <= granted) return;
    await tenant.call('leaseKeepAlive', { id });
    ended += 1;
  });
  return ended;
}

function counter({ world, progress }: JobContext, doing: string, total: number): () => void {
  let [done, shownAt] = [0, world.now().getTime()];
  return () => {
    done += 1;
    if (world.now().getTime() - shownAt < progressMs) return;
    shownAt = world.now().getTime();
    progress(`${doing}: ${done} of ${plural(total, 'lease')}.`);
  };
}

/**
 * Renews every lease on the fenced source, so that each lasts as long as the stopped tenant has last promised.
 * @throws CliError, EtcdError
 */
export async function renewOnSource(run: Run, source: Source, member: SourceMember): Promise<void> {
  const pending = new Set(await idsOf(member));
  const count = counter(run.context, 'Renewing on the source', pending.size);
  let isRevived = false;
  for (let failures = 0; failures < 5; ) {
    const before = pending.size;
    await forEach([...pending], async (id) => {
      const { left, granted } = await timeOf(member, id);
      if (granted === 0) pending.delete(id);
      // The renewal of an expired lease waits for its revocation.
      if (left <= 0) return;
      if (await member.call('leaseKeepAlive', { id }, briefMs).catch(unlessOfEtcd))
        pending.delete(id) && count();
    });
    // Revocations that the leader has queued have to fail under the fence. It takes them up twice a second.
    if (pending.size === 0) return isRevived ? run.context.world.sleep(1_000) : undefined;
    if (pending.size === before) failures += 1;
    await revive(source);
    isRevived = true;
  }
  takeRisk(
    run,
    'expired-leases',
    `${plural(pending.size, 'lease')} cannot be renewed on the source, which would revoke them although their owners may have renewed them on the tenant.`,
    "Restart the source's leader, which renews all leases.",
  );
}

/**
 * An expired lease cannot be renewed until the leader applies an empty entry, so this causes one.
 *
 * A leader starts all leases anew when it applies an empty entry (`applyEntryNormal` in etcd's server.go). Raft writes one
 * after an election, and in place of a change of the membership while another is pending (`stepLeader` in raft.go). A single
 * member holds no election, so it gets several updates at once, which set its peer URLs to what they are.
 */
async function revive({ reached }: Source): Promise<void> {
  const statuses = await Promise.all(reached.map(({ member }) => member.status(briefMs).catch(unlessOfEtcd)));
  const leader = reached[statuses.findIndex((status) => status && status.leader === status.etcdId)];
  const follower = statuses.find((status) => status && status.leader !== status.etcdId);
  if (leader && follower) {
    await leader.member.call('moveLeader', { targetId: follower.etcdId }).catch(unlessOfEtcd);
    return;
  }
  const { member, status } = leader ?? reached[0]!;
  const { members } = await member.call('memberList', { linearizable: true });
  const own = members.find(({ id }) => id === status.etcdId);
  const update = () =>
    member.call('memberUpdate', { id: own!.id, peerUrls: own!.peerUrls }, 500).catch(unlessOfEtcd);
  if (own) await Promise.all(Array.from({ length: 8 }, update));
}
