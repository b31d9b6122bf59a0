import type { JoinAnswer } from '../../contracts/wire/join.ts';
import { actWithinMs } from '../../lambdas/engine/age.ts';
import { type NextMember, nextMembers, quorumOf } from '../../lambdas/model/members.ts';
import type { TenantRecord } from '../../lambdas/model/record/tenant.ts';
import { ClientLists } from '../fakes/client-lists.ts';
import { controlPlane } from '../fakes/sim/network.ts';
import type { Raft } from '../fakes/sim/raft.ts';
import { isWanted } from '../fakes/sim/sim-ecs.ts';
import type { SimMember } from '../fakes/sim/sim-member.ts';
import { Damage } from './damage.ts';
import { type JudgeWorld, serves, unnoticedMs } from './judge-world.ts';
import { doubtCode } from './kinds.ts';
import { Ledger } from './ledger.ts';
import { Mitigations } from './mitigations.ts';
import { harmOf } from './planned-work.ts';
import { Removals } from './removals.ts';
import { SuspectReads } from './suspect-reads.ts';
import { ZoneTolerance } from './zone-tolerance.ts';

/** Steps that were decided before a storm or a pause may still be carried out for this long: some calls, each slow. */
const underWayMs = 20_000;
/** Voters may be spread unevenly for this long: the next reconcile after the repair and the operation moves one. */
const unevenMs = 20 * 60_000;
/**
 * The control plane notes the time before it registers a member in DNS, and that call may be slow. So the judge counts
 * this much less than `clientRefreshSeconds`.
 */
const registeredMs = 10_000;
/** A majority that can communicate has a leader after this long. */
const electionMs = 8_000;
/** Most hand-overs of leadership within a minute. A surge of five members needs at most five, and takes longer. */
const mostHandOvers = 8;

/**
 * Watches the simulated world itself for what must never happen. It asks neither the safety rules nor the control
 * plane, but looks at which members run, what is on the disks and which members vote.
 */
export class Judge {
  readonly violations: string[] = [];
  readonly ledger: Ledger;
  readonly removals: Removals;
  readonly damage: Damage;
  readonly suspectReads: SuspectReads;
  readonly zoneTolerance: ZoneTolerance;
  readonly #mitigations: Mitigations;
  /** Incarnations in which a majority of the voters is lost, failing or cut off, or was until `unnoticedMs` ago. */
  readonly #lostMajority = new Set<number>();
  readonly #world: JudgeWorld;
  readonly #founded = new Map<number, string>();
  readonly #formed = new Set<number>();
  /** Clusters that an approved handover has replaced. Later handovers need no second approval for their members. */
  readonly #givenUp = new Set<Raft>();
  readonly #lists = new ClientLists();
  /** When the owner's consent last covered stopping each cluster, ms. */
  readonly #agreedAt = new Map<Raft, number>();
  /** When the control plane could last not see a serving majority of each cluster, ms. */
  readonly #hiddenAt = new Map<Raft, number>();
  #zoneTrouble = false;
  #leaderlessSince: number | undefined;
  /** Since when the current cluster has had a leader and a majority again. */
  #healedSince: number | undefined;
  /** Members for the next incarnation when the record was saved last. */
  #nextBefore = 0;
  #unevenSince: number | undefined;
  #handedOver: readonly number[] = [];

  constructor(world: JudgeWorld) {
    this.#world = world;
    const complain = (what: string): void => this.complain(what);
    this.ledger = new Ledger(world, complain);
    this.#mitigations = new Mitigations(world, (what) => this.complainOfService(what));
    this.zoneTolerance = new ZoneTolerance(world, (what) => this.complainOfService(what));
    this.damage = new Damage(world, (what) => complain(`${doubtCode}: ${what}`));
    this.suspectReads = new SuspectReads(world, (what) => complain(`${doubtCode}: ${what}`));
    this.removals = new Removals(world, this.ledger, complain, (raft) => this.#mayStop(raft));
  }

  complain(what: string): void {
    if (this.violations.length < 20)
      this.violations.push(`${this.#world.now().toISOString().slice(11, 19)} ${what}`);
  }

  /**
   * For the rules that protect the service and not the data. They do not apply while the tenant's item is lost or
   * rewound: the product then promises only that no write is lost and that an operator is paged.
   */
  complainOfService(what: string): void {
    if (!this.#world.isItemDamaged()) this.complain(what);
  }

  /** Call this when a zone has a fault: from then on members may share other zones. */
  zoneTrouble(): void {
    this.#zoneTrouble = true;
  }

  /**
   * S3: an incarnation has one cluster, and is not founded again after it has formed. S5: the old incarnation
   * may be replaced, and its members are stopped.
   */
  booting(node: SimMember, answer: Extract<JoinAnswer, { answer: 'boot' }>): void {
    const { mode, incarnation } = answer;
    if (mode !== 'new' && mode !== 'restore') return;
    const { token, urls } = node.boot!;
    const founds = `${token} ${[...urls].sort().join()} ${answer.restore?.key ?? ''}`;
    const before = this.#founded.get(incarnation);
    this.#founded.set(incarnation, founds);
    if (before !== undefined && before !== founds) {
      this.complain(`S3: incarnation ${incarnation} is founded twice (${before} and ${founds})`);
    }
    const record = this.#world.record();
    if (record?.incarnation.state === 'formed' && record.incarnation.number >= incarnation) {
      this.complain(`S3: ${node.task.memberName} is told ${mode} after the latch`);
    }
    const { orders, nodes } = this.#world;
    // A restore, or an approval that names a suspect backup, is the owner's choice of data.
    const damage = answer.restore && nodes().bucket.at(answer.restore.key)?.snapshot.damage;
    if (orders.begunBy?.kind === 'restore' || record?.handover?.accepted?.risks.includes('suspect source'))
      this.damage.accept(damage);
    if (record?.handover?.cause === 'recover') this.damage.recovering(this.ledger.current, damage);
    this.#replacing(incarnation, mode === 'restore');
  }

  /** A seal can be undone, but it ends the service meanwhile. */
  sealing(node: SimMember): void {
    const { raft, task } = node;
    if (!this.#world.orders.deleted && serves(node) && this.ledger.used.has(raft!) && !this.#mayStop(raft!))
      this.complain(`G1: ${task.memberName} is sealed, a majority can serve, and no person ordered that`);
  }

  /** A survivor's etcd is stopped for good: it must be the best member, of a cluster that may be replaced. */
  reseeding(node: SimMember): void {
    if (!this.#mayStop(node.raft!)) {
      this.complain(`G1: the etcd of ${node.task.memberName} is stopped for good, and a majority can serve`);
    }
    this.saving(node);
  }

  startingSeed({ raft, disk }: SimMember, incarnation: number): void {
    this.damage.recovering(raft, disk!.damage);
    this.#replacing(incarnation, true);
  }

  /** @param hasData the new incarnation continues an older one */
  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
  #replacing(incarnation: number, hasData: boolean): void {
    this.ledger.founding(incarnation);
    const record = this.#world.record();
    const last = Math.max(0, ...[...this.#formed].filter((number) => number < incarnation));
    const { orders, nodes } = this.#world;
    const old = nodes().rafts.findLast((raft) => raft.incarnation === last);
    if (old && !this.#lostMajority.has(last) && !this.#isAgreed(old)) {
      this.complain(
        `S5: incarnation ${incarnation} begins, a majority of ${last} can serve, and no person agreed`,
      );
    }
    if (last > 0 && record?.spec.recovery === 'approve' && !orders.isApproved && !orders.begunBy) {
      this.complain(`S5: incarnation ${incarnation} begins, and no person was asked`);
    }
    if (!hasData) return;
    for (const raft of this.#world.nodes().rafts) {
      if (raft.incarnation >= incarnation) continue;
      const alive = this.#world
        .nodes()
        .all()
        .filter((old) => old.raft === raft && old.disk!.up);
      // Members that ECS cannot reach may still run. If they could form a quorum, only an operator can decide.
      const areFenced = alive.every(({ task }) => task.stopUnconfirmed);
      if (orders.isApproved) this.#givenUp.add(raft);
      const voters = [...raft.committed().values()].filter(({ isLearner }) => !isLearner);
      const voting = alive.filter(({ disk }) => voters.some(({ etcdId }) => etcdId === disk!.etcdId));
      // An attempt that was abandoned before it formed has no DNS records, so no client can find its quorum.
      const isKnown = this.#formed.has(raft.incarnation) || this.ledger.used.has(raft);
      const mayServe = isKnown && voting.length >= quorumOf(voters.length);
      if (!areFenced || (mayServe && !this.#givenUp.has(raft))) {
        this.complain(
          `S5: incarnation ${incarnation} begins while ${alive.length} members of ${raft.incarnation} run`,
        );
      }
    }
  }

  /**
   * A restore and a hibernation cover the cluster that they find, but not one that has served since. A wake covers the
   * hibernated cluster, and an approval one that the control plane cannot see serving.
   */
  #isAgreed(raft: Raft): boolean {
    const { begunBy: active, isApproved } = this.#world.orders;
    if (active && !this.ledger.used.has(raft)) return true;
    if (active?.kind === 'wake' && this.ledger.replaced.has(raft)) return true;
    if (active && active.kind !== 'wake' && (!active.carriedOut || raft !== this.ledger.current)) return true;
    return isApproved && this.#isRecent(this.#hiddenAt.get(raft));
  }

  /** A call that was decided before a cancel may still arrive after it. */
  #mayStop(raft: Raft): boolean {
    return (
      this.#lostMajority.has(raft.incarnation) ||
      this.#isAgreed(raft) ||
      this.#isRecent(this.#agreedAt.get(raft))
    );
  }

  #isRecent(at: number | undefined): boolean {
    return at !== undefined && this.#world.now().getTime() - at <= unnoticedMs;
  }

  #watchConsent(): void {
    const { orders, nodes, network, now } = this.#world;
    const raft = this.ledger.current;
    if (raft === undefined || (!orders.active && !orders.isApproved)) return;
    const seen = nodes()
      .all()
      .filter(
        (node) =>
          node.raft === raft && serves(node) && !node.lies && !node.disk!.blocked && !node.maintenance,
      )
      .filter(({ task }) => network.opens(controlPlane, task));
    if (seen.length < quorumOf(votersOf(raft).length)) this.#hiddenAt.set(raft, now().getTime());
    if (this.#isAgreed(raft)) this.#agreedAt.set(raft, now().getTime());
  }

  /** More than `mostHandOvers` of them within a minute serve no purpose: two reasons undo each other. */
  handingOver(): void {
    const now = this.#world.now().getTime();
    this.#handedOver = [...this.#handedOver.filter((at) => now - at < 60_000), now];
    if (this.#handedOver.length > mostHandOvers) {
      this.complainOfService(`leadership is handed over ${this.#handedOver.length} times within a minute`);
    }
  }

  working(): void {}

  changingService(node: SimMember, isOut: boolean): void {
    if (!node.quarantined) this.#mitigations.changingService(node, isOut);
    else if (isOut) this.suspectReads.quarantining(node);
  }

  interrupting(node: SimMember, work: string, ms: number): void {
    if (work === 'restart') this.zoneTolerance.beforeStep(node.raft!, 'restart', ms);
    const harm = harmOf(this.#world, node, work, ms);
    if (harm !== undefined) this.complainOfService(harm);
  }

  promoting(raft: Raft, etcdId: string): void {
    if (!raft.newest().get(etcdId)?.isLearner) return;
    this.zoneTolerance.beforeStep(raft, 'promotion');
    const voters = votersOf(raft).length;
    if (voters % 2 === 0 || voters < (this.#world.record()?.spec.members ?? 0)) return;
    // An evacuation replaces members in spite of a storm elsewhere.
    this.#checkBrakes('a replacement is promoted', this.#world.isEvacuated());
  }

  /** A storm (S8) and a pause keep a change of the voters from beginning. */
  #checkBrakes(what: string, isExemptFromStorm: boolean): void {
    const now = this.#world.now().getTime();
    const storm = isExemptFromStorm ? undefined : this.#world.storm();
    if (storm !== undefined && now - storm > underWayMs) {
      this.complainOfService(`S8: ${what} in a storm that is ${Math.round((now - storm) / 1_000)} s old`);
    }
    const { paused, status } = this.#world.record() ?? {};
    if (paused && status?.phase !== 'deleting' && now - Date.parse(paused.since) > underWayMs) {
      this.complainOfService(`paused since ${paused.since}, and ${what}`);
    }
  }

  /** Checks S1 before a voter is removed, and the brakes unless that completes a change. */
  removing(raft: Raft, etcdId: string): void {
    const node = raft.disks.has(etcdId) ? this.#world.nodes().ofDisk(raft.disks.get(etcdId)!) : undefined;
    if (node) this.removals.removingMember(node);
    this.damage.removing(raft, etcdId);
    const config = raft.leader?.config;
    if (config === undefined || config.get(etcdId)?.isLearner !== false) return;
    this.zoneTolerance.beforeStep(raft, 'removal');
    const isLostInClosedZone =
      node !== undefined &&
      node.task.zone === this.#world.closedZone() &&
      (!isWanted(node.task) || this.#world.isEvacuated());
    const voters = [...config.values()].filter((each) => !each.isLearner);
    const completesChange =
      voters.length % 2 === 0 && voters.length > (this.#world.record()?.spec.members ?? 0);
    if (!completesChange)
      this.#checkBrakes('a voter is removed', raft.added.has(etcdId) || isLostInClosedZone);
    const serving = voters.filter((each) => {
      const disk = raft.disks.get(each.etcdId);
      return disk !== undefined && raft.linearizable(disk);
    });
    if (!serving.some((each) => each.etcdId === etcdId)) return;
    this.#leaving(raft, etcdId, voters);
    const stay = voters.length - 1;
    if (serving.length - 1 < quorumOf(stay)) {
      this.complainOfService(`S1: a healthy voter is removed and ${serving.length - 1} of ${stay} stay`);
    }
  }

  /** Planned work must leave each client a member that it knows, whenever the client last refreshed its member list. */
  #leaving(raft: Raft, etcdId: string, voters: readonly { readonly etcdId: string }[]): void {
    const { operation, remediation, spec } = this.#world.record() ?? {};
    const planned = operation !== undefined && remediation === undefined && !operation.fast;
    if (!planned || spec === undefined || !this.#world.clocksAreRight) return;
    const votes = (id: string): string[] =>
      this.#world
        .nodes()
        .all()
        .filter((node) => node.raft === raft && node.disk?.etcdId === id)
        .map(({ task }) => task.memberName);
    const [leaver = ''] = votes(etcdId);
    const stay = voters.flatMap((voter) => (voter.etcdId === etcdId ? [] : votes(voter.etcdId)));
    const seconds = spec.clientRefreshSeconds - registeredMs / 1_000;
    const held = this.#lists.readWithin(seconds, this.#world.now()).filter((list) => list.has(leaver));
    if (seconds > 0 && !held.every((list) => stay.some((name) => list.has(name)))) {
      this.complainOfService(`${leaver} leaves and some clients know no other member`);
    }
  }

  /**
   * S6: no member within reach has more than the one that is saved. A member that has come back since the observation may
   * have begun (S11) counts only with the entries that it has committed. A damaged member is never better than an intact one.
   */
  saving(node: SimMember): void {
    const { raft, disk } = node;
    const { network, now } = this.#world;
    const wasHidden = ({ reconnectedAt = 0 }: SimMember): boolean =>
      now().getTime() - reconnectedAt < actWithinMs;
    const better = this.#world
      .nodes()
      .all()
      .filter((other) => other.raft === raft && other.disk?.answers && other.listens)
      .filter((other) => network.opens(controlPlane, other.task) && !other.disk!.isLearner)
      .filter((other) => disk!.corrupt || !other.disk!.corrupt)
      .filter((other) => !wasHidden(other) || other.disk!.commit > disk!.log.length)
      .find(
        ({ disk: other }) =>
          other!.lastTerm > disk!.lastTerm ||
          (other!.lastTerm === disk!.lastTerm && other!.log.length > disk!.log.length),
      );
    if (better) {
      this.complain(`S6: ${node.task.memberName} is saved and ${better.task.memberName} has more`);
    }
  }

  /** Call this after a fault has taken a member out of the cluster. */
  lost(raft: Raft): void {
    if (!this.#hasMajority(raft)) this.#lostMajority.add(raft.incarnation);
  }

  #hasMajority(raft: Raft): boolean {
    const { nodes, network } = this.#world;
    const voters = votersOf(raft);
    const able = voters.filter(({ etcdId }) => {
      const disk = raft.disks.get(etcdId);
      // A member that a client has added never starts. Any other voter without a disk is about to.
      if (disk === undefined) return !raft.added.has(etcdId);
      const { failure, state, task } = nodes().ofDisk(disk)!;
      // An etcd that has failed its comparison of hashes never votes again. `Damage` counts its data as a copy.
      return (
        disk.gone !== 'fault' && failure === undefined && state !== 'data-lost' && !network.isolated(task)
      );
    });
    return able.length >= quorumOf(voters.length);
  }

  /** The record as it is saved. */
  saved(record: TenantRecord): void {
    const members = Object.values(record.members);
    const next = nextMembers(record);
    // Five voters, a new member, and leaving members, which wait until their tasks are STOPPED, several at once. Those of
    // the next incarnation have their own limit below.
    if (members.length - next.length > 12) this.complainOfService(`${members.length} members are on record`);
    const { number, state } = record.incarnation;
    if (state !== 'formed') return;
    this.#formed.add(number);
    const newcomers = members.filter(
      (m) =>
        ['requested', 'launching', 'joined', 'learner'].includes(m.state) && !next.includes(m as NextMember),
    );
    // After a scale-in there may be too many of them. The next incarnation begins without the surplus.
    if (next.length > Math.max(record.spec.members, this.#nextBefore))
      this.complainOfService(`S2: ${next.length} members for the next incarnation`);
    this.#nextBefore = next.length;
    if (newcomers.length > 1) this.complainOfService(`S2: ${newcomers.length} newcomers at once`);
    const voting = members.filter((member) => member.state === 'voting');
    const counts = new Map<string, number>();
    for (const { zone } of voting) counts.set(zone, (counts.get(zone) ?? 0) + 1);
    const most = Math.max(0, ...counts.values());
    const few = voting.length < 3 || voting.length < record.spec.members;
    // If a voter dies and a surge member is then promoted in another zone, that zone has two voters until this is
    // repaired. Having only two voters, neither of which may fail, would be worse. An uneven spread is a problem only
    // at the end.
    // The control plane does not repair a tenant whose item is damaged, and S8 forbids it to move a voter in a storm.
    const isHeld = this.#world.isItemDamaged() || this.#world.storm() !== undefined;
    if (this.#zoneTrouble || isHeld || few || most <= voting.length / 2) {
      this.#unevenSince = undefined;
      return;
    }
    const now = this.#world.now().getTime();
    this.#unevenSince ??= now;
    if (now - this.#unevenSince > unevenMs) {
      this.complain(
        `S4: ${most} of ${voting.length} voters are in one zone for ${unevenMs / 60_000} minutes`,
      );
      this.#unevenSince = now;
    }
  }

  /** Checks the invariants after each step of the world. */
  always(): void {
    const { nodes, names, now } = this.#world;
    this.#lists.note(now(), names());
    for (const raft of nodes().rafts) {
      const config = raft.leader?.config;
      if (config === undefined) continue;
      const learners = [...config.values()].filter((each) => each.isLearner).length;
      if (learners > 1) this.complainOfService(`S2: ${learners} learners`);
    }
    this.zoneTolerance.watch(this.ledger.current);
    this.ledger.watch();
    this.damage.notice(this.ledger.current);
    this.#watchLeader();
    this.#watchConsent();
    if (nodes().rafts.length < 2) return;
    // A leader that ECS cannot reach is fenced by S5, and the ledger checks that it acknowledges nothing.
    const led = nodes().rafts.filter(({ leader }) => leader && !nodes().ofDisk(leader)!.task.stopUnconfirmed);
    if (led.length > 1) this.complain('S9: two clusters of one tenant have leaders');
  }

  /** A partition of any shape can take the quorum. A cluster that has got it back may no longer be replaced. */
  #watchLeader(): void {
    const raft = this.ledger.current;
    const now = this.#world.now().getTime();
    if (raft === undefined) return;
    if (now - (this.#leaderlessSince ?? now) > electionMs) this.#lostMajority.add(raft.incarnation);
    this.#leaderlessSince = raft.leader === undefined ? (this.#leaderlessSince ?? now) : undefined;
    const isHealed =
      this.#lostMajority.has(raft.incarnation) && raft.leader !== undefined && this.#hasMajority(raft);
    this.#healedSince = isHealed ? (this.#healedSince ?? now) : undefined;
    if (now - (this.#healedSince ?? now) > unnoticedMs) this.#lostMajority.delete(raft.incarnation);
  }

  leaks(): string[] {
    const record = this.#world.record();
    const owned = new Set(
      Object.values(record?.members ?? {}).flatMap((m) => ('taskArn' in m && m.taskArn ? [m.taskArn] : [])),
    );
    return this.#world.ecs
      .alive(this.#world.tenantId)
      .filter((task) => !owned.has(task.taskArn))
      .map((task) => task.memberName);
  }
}

const votersOf = (raft: Raft) => [...raft.newest().values()].filter(({ isLearner }) => !isLearner);
