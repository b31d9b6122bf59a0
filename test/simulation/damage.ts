import { conditionsNow } from '../../lambdas/engine/age.ts';
import { disputeOf } from '../../lambdas/model/record/consistency.ts';
import type { Disk } from '../fakes/sim/disk.ts';
import { controlPlane } from '../fakes/sim/network.ts';
import type { Raft } from '../fakes/sim/raft.ts';
import { refusesToStart, type SimMember } from '../fakes/sim/sim-member.ts';
import { type Complain, hasData, type JudgeWorld, serves } from './judge-world.ts';

/** A sweep that began before the alarm may still save what it has seen. */
const shownMs = 4 * 60_000;
/** `Ready` is in the same record as the dispute, and the next reconcile updates it. */
const readyMs = 15_000;
const servedAsHealthy = 'damaged data is served as healthy';

/**
 * Follows damaged data once etcd or the control plane has seen a difference. Damage that no two members are ever seen to
 * differ in is left out, because only a drill can find it.
 */
export class Damage {
  readonly #noticed = new Set<number>();
  /** The owner has chosen these copies, or a backup that has them. */
  readonly #accepted = new Set<number>();
  /** Since when each complaint has applied without a break, ms. */
  readonly #since = new Map<string, number>();
  readonly #warned = new Set<Raft | undefined>();
  readonly #world: JudgeWorld;
  readonly #complain: Complain;

  constructor(world: JudgeWorld, complain: Complain) {
    this.#world = world;
    this.#complain = complain;
  }

  accept(damage: number | undefined): void {
    if (damage) this.#accepted.add(damage);
  }

  /** Call this after each step of the world, because a dispute can be over within seconds. */
  notice(raft: Raft | undefined): void {
    if (raft === undefined || !this.#isDisputed(raft) || this.#isOnlyWrongHash(raft)) return;
    for (const { damage } of this.#copies(raft)) if (damage) this.#noticed.add(damage);
  }

  /**
   * Call this every few seconds.
   * @param canRun whether the control plane can run
   */
  check(raft: Raft | undefined, canRun: boolean): void {
    const { nodes, record, now, isItemDamaged, names, network } = this.#world;
    const tenant = record();
    const wrong = nodes()
      .all()
      .filter((node) => node.raft === raft && serves(node) && this.#isOwed(node.disk!.damage));
    if (tenant === undefined || wrong.length === 0 || raft!.corruptAlarm || isItemDamaged()) {
      this.#since.clear();
      return;
    }
    this.#limit(servedAsHealthy, tenant.status.phase === 'available', shownMs);
    const dispute = canRun ? disputeOf(tenant) : undefined;
    const isReady = conditionsNow(tenant, now()).some((is) => is.type === 'Ready' && is.status === 'True');
    const isNamed = wrong.some(({ task }) => [...names()].includes(task.memberName));
    this.#limit(
      'the tenant is Ready, and its name leads to damaged data',
      !!dispute && isReady && isNamed,
      readyMs,
    );
    const isReached = wrong.some(({ task, disk }) => disk!.answers && network.opens(controlPlane, task));
    const isUndecided = dispute !== undefined && dispute.trusted === undefined && !tenant.paused;
    this.#limit(
      'writes are accepted while nothing shows which copy is right',
      isUndecided && isReached,
      shownMs,
    );
  }

  #limit(complaint: string, applies: boolean, limitMs: number): void {
    const now = this.#world.now().getTime();
    if (!applies) this.#since.delete(complaint);
    else if (!this.#since.has(complaint)) this.#since.set(complaint, now);
    else if (now - this.#since.get(complaint)! > limitMs) this.#complain(complaint);
  }

  /** Before a recovery starts a cluster from data with this damage, in place of `old`. */
  recovering(old: Raft | undefined, damage = 0): void {
    const { nodes, volumes } = this.#world;
    if (old === undefined || !this.#isOwed(damage) || this.#warned.has(old)) return;
    const isIntact = (node: SimMember) =>
      node.raft === old && hasData(node, volumes) && node.disk!.damage !== damage;
    if (nodes().all().some(isIntact))
      this.#complain('a recovery starts from damaged data without saying so, although an intact copy exists');
  }

  /** The owner has approved a question which says that the data of this cluster differs. */
  warned(raft: Raft | undefined): void {
    this.#warned.add(raft);
  }

  /** For a tenant that is shown as healthy. */
  verify(raft: Raft | undefined): void {
    const disks = [...(raft?.disks.values() ?? [])].filter((disk) => raft!.linearizable(disk));
    if (disks.some(({ damage }) => this.#isOwed(damage))) this.#complain(servedAsHealthy);
  }

  /** Before a voter is removed. */
  removing(raft: Raft, etcdId: string): void {
    const disks = this.#copies(raft);
    const [leaving, staying] = [
      disks.find((d) => d.etcdId === etcdId),
      disks.filter((d) => d.etcdId !== etcdId),
    ];
    if (!this.#isDisputed(raft) || leaving === undefined || leaving.corrupt) return;
    const { wrongHash, task } = this.#world.nodes().ofDisk(leaving)!;
    const { rejected, chosenAt } = disputeOf(this.#world.record() ?? {}) ?? {};
    if (wrongHash === 'given' && rejected?.includes(task.memberName) && chosenAt === undefined)
      this.#complain(`the intact member ${task.memberName} is removed for one wrong hash`);
    if (staying.every(({ corrupt, damage }) => corrupt && !this.#accepted.has(damage)))
      this.#complain('the last intact member is removed, and damaged ones stay');
  }

  /** Whether a wrong hash has made members seem to differ, although all of them have the same data. */
  #isOnlyWrongHash(raft: Raft): boolean {
    const disks = [...raft.disks.values()];
    const { firstSplit = {} } = disputeOf(this.#world.record() ?? {}) ?? {};
    const parties = this.#world
      .nodes()
      .all()
      .filter(({ task }) => task.memberName in firstSplit);
    const isSame =
      new Set([...disks, ...parties.map(({ disk }) => disk)].map((disk) => disk?.damage)).size === 1;
    return isSame && parties.some(({ wrongHash }) => wrongHash === 'given');
  }

  #isDisputed(raft: Raft): boolean {
    return raft.corruptAlarm || disputeOf(this.#world.record() ?? {}) !== undefined;
  }

  /** The data of the voters that serve, that refuse to start, or that run in a cluster without a leader. */
  #copies(raft: Raft): Disk[] {
    const { nodes } = this.#world;
    return [...raft.disks.values()].filter(
      (disk) =>
        raft.newest().get(disk.etcdId)?.isLearner === false &&
        ((raft.leader ? raft.linearizable(disk) : disk.up) || refusesToStart(nodes().ofDisk(disk)!)),
    );
  }

  #isOwed(damage: number): boolean {
    return this.#noticed.has(damage) && !this.#accepted.has(damage);
  }
}
