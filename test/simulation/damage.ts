import type { Raft } from '../fakes/sim/raft.ts';
import { type Complain, type JudgeWorld, serves } from './judge-world.ts';

/** A sweep that began before the alarm may still save what it has seen. */
const shownMs = 4 * 60_000;

/**
 * Follows damaged data once etcd has noticed it. Damage that no two members ever differ in is left out, because only a
 * drill can find it.
 */
export class Damage {
  readonly #noticed = new Set<number>();
  /** The owner has chosen these copies, or a backup that has them. */
  readonly #accepted = new Set<number>();
  #healthySince: number | undefined;
  readonly #world: JudgeWorld;
  readonly #complain: Complain;

  constructor(world: JudgeWorld, complain: Complain) {
    this.#world = world;
    this.#complain = complain;
  }

  accept(damage: number | undefined): void {
    if (damage) this.#accepted.add(damage);
  }

  /** Call this every few seconds. */
  check(raft: Raft | undefined): void {
    const { nodes, record, now, isItemDamaged } = this.#world;
    const members = nodes()
      .all()
      .filter((node) => node.raft === raft && serves(node));
    const damages = members.flatMap(({ disk }) => disk!.damage || []);
    if (raft?.corruptAlarm) for (const damage of damages) this.#noticed.add(damage);
    const isShownHealthy = record()?.status.phase === 'available' && !raft?.corruptAlarm && !isItemDamaged();
    const isWrong = isShownHealthy && damages.some((damage) => this.#isOwed(damage));
    this.#healthySince = isWrong ? (this.#healthySince ?? now().getTime()) : undefined;
    if (now().getTime() - (this.#healthySince ?? Number.POSITIVE_INFINITY) > shownMs) this.verify(raft);
  }

  /** For a tenant that is shown as healthy. */
  verify(raft: Raft | undefined): void {
    const disks = [...(raft?.disks.values() ?? [])].filter((disk) => raft!.linearizable(disk));
    if (disks.some(({ damage }) => this.#isOwed(damage))) this.#complain('damaged data is served as healthy');
  }

  /** Before a voter is removed under the alarm CORRUPT. */
  removing(raft: Raft, etcdId: string): void {
    const disks = [...raft.disks.values()].filter((disk) => raft.linearizable(disk) && !disk.isLearner);
    const [leaving, staying] = [
      disks.find((d) => d.etcdId === etcdId),
      disks.filter((d) => d.etcdId !== etcdId),
    ];
    if (!raft.corruptAlarm || leaving === undefined || leaving.corrupt) return;
    if (staying.every(({ corrupt, damage }) => corrupt && !this.#accepted.has(damage)))
      this.#complain('the last intact member is removed, and damaged ones stay');
  }

  #isOwed(damage: number): boolean {
    return this.#noticed.has(damage) && !this.#accepted.has(damage);
  }
}
