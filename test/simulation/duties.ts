import { waitsForApproval } from '../../lambdas/core/status/tenant-document.ts';
import type { SimMember } from '../fakes/sim/sim-member.ts';
import { hasData, type JudgeWorld, serves } from './judge-world.ts';
import type { Ledger } from './ledger.ts';
import type { Service } from './script.ts';
import type { Weather } from './weather.ts';

/** An outcome that the tenant is waiting for. The table in docs/simulation.md lists them. */
export interface Duty {
  /** Completes the sentence "... within 15 minutes". */
  readonly outcome: string;
  /** Why the outcome cannot be reached now. The control plane then owes a page instead. */
  readonly obstacle: string | undefined;
  /** Time that the tenant's settings or a slow defragmentation add to the deadline, ms. */
  readonly extraMs: number;
}

/** A task is launched and admitted with ECS's reads. Clients find a new cluster only through Cloud Map. */
const toLaunch: readonly Service[] = ['ecs-reads'];
const toCreate: readonly Service[] = [...toLaunch, 'cloud-map'];
const toRestore: readonly Service[] = [...toCreate, 's3'];

/** Derives from the simulated world which outcomes the control plane owes a tenant. */
export class Duties {
  /** The most voters that have served at the same time. */
  #mostVoters = 0;
  /** A member that the damaged record does not list has called the control plane. */
  #unknownMemberCalled = false;
  readonly #world: JudgeWorld;
  readonly #ledger: Ledger;
  readonly #weather: Weather;

  constructor(world: JudgeWorld, ledger: Ledger, weather: Weather) {
    this.#world = world;
    this.#ledger = ledger;
    this.#weather = weather;
  }

  /** A nanny's call has reached the join function. */
  called(memberName: string): void {
    const { nodes, wasRecorded } = this.#world;
    if (nodes().members.get(memberName)?.disk?.up && !wasRecorded(memberName))
      this.#unknownMemberCalled = true;
  }

  /** Whether faults have left no member, disk or backup from which the tenant could be recovered. */
  get isBeyondRepair(): boolean {
    const { nodes, volumes } = this.#world;
    if (this.#ledger.current === undefined) return false;
    return (
      !nodes()
        .all()
        .some((node) => hasData(node, volumes)) && nodes().bucket.states().length === 0
    );
  }

  open(): Duty[] {
    const { record, orders, isItemDamaged, nodes, network, storm } = this.#world;
    const tenant = record();
    if (orders.deleted) return [];
    if (isItemDamaged() || tenant === undefined) {
      return this.#unknownMemberCalled
        ? [duty('the record is repaired', 'no record lists a running member')]
        : [];
    }
    const voters = nodes()
      .all()
      .filter((node) => node.raft === this.#ledger.current && serves(node) && !network.isolated(node.task));
    this.#mostVoters = Math.max(this.#mostVoters, voters.length);
    const order = orders.open?.kind;
    const takesWrites = this.#takesWrites(voters);
    const asks = waitsForApproval(tenant) ? 'a recovery waits for approval' : undefined;
    if (order !== undefined) {
      // A restore or a hibernation also waits for the repair of the cluster that it starts from.
      const obstacle = this.#lacks(toRestore) ?? (takesWrites ? undefined : (asks ?? this.#whyNoRecovery()));
      return [duty(`the ${order} finishes`, obstacle, order === 'wake' ? 0 : this.#repairMs(voters.length))];
    }
    if (tenant.paused || tenant.status.phase === 'hibernated') return [];
    if (this.#ledger.used.size === 0 && !takesWrites) {
      return [
        duty(
          'the tenant is created',
          this.#lacks(toCreate) ?? asks ?? (this.#ledger.current && this.#whyNoRecovery()),
        ),
      ];
    }
    if (!takesWrites) {
      const raft = this.#ledger.current!;
      // A cluster with a leader needs no recovery: at most new members, or DNS records.
      const isPublished = this.#isPublished(voters);
      const obstacle =
        voters.length === 0
          ? (asks ?? this.#whyNoRecovery())
          : this.#whyNoRepair(isPublished, raft.nospace && raft.garbage);
      return [duty('writes resume', obstacle, voters.length === 0 ? 0 : this.#repairMs(voters.length))];
    }
    if (!this.#weather.hasLasting) return [];
    const duties: Duty[] = [];
    if (voters.length < Math.min(tenant.spec.members, this.#mostVoters)) {
      const held = storm() === undefined ? undefined : 'a storm stops repairs';
      duties.push(
        duty('a lost member is replaced', this.#lacks(toLaunch) ?? held, this.#repairMs(voters.length)),
      );
    }
    const ageMs = this.#world.now().getTime() - nodes().bucket.newestAt();
    if (ageMs > tenant.spec.backup.intervalMinutes * 60_000 && !this.#weather.isDown('s3')) {
      duties.push(duty('a full snapshot that is due is taken', undefined));
    }
    return duties;
  }

  #takesWrites(voters: readonly SimMember[]): boolean {
    return !this.#hasAlarm() && this.#isPublished(voters.filter(({ disk }) => !disk!.blocked));
  }

  #isPublished(voters: readonly SimMember[]): boolean {
    const names = new Set(this.#world.names());
    return voters.some(({ task }) => names.has(task.memberName));
  }

  #whyNoRepair(isPublished: boolean, isReclaimable: boolean): string | undefined {
    if (this.#world.storm() !== undefined) return 'a storm stops repairs';
    if (!isPublished) return this.#lacks(['cloud-map']);
    // Reclaiming space needs all members, so a lost one is replaced first.
    const isComplete = this.#ledger.current!.leader!.config.size === this.#upCount();
    return isReclaimable && isComplete ? undefined : this.#lacks(toLaunch);
  }

  #upCount(): number {
    const raft = this.#ledger.current!;
    return [...raft.disks.values()].filter((disk) => raft.linearizable(disk)).length;
  }

  #whyNoRecovery(): string | undefined {
    const { nodes, volumes, network } = this.#world;
    const withData = nodes()
      .all()
      .filter((node) => hasData(node, volumes));
    // Only a copy shows whether the disk of a member that does not answer has more than the other sources.
    const needsCopy = withData.some(
      ({ task, disk }) => task.diskStays && (!disk!.answers || network.isolated(task)),
    );
    const hasSource =
      nodes().bucket.states().length > 0 ||
      withData.some(({ task, disk }) => !network.isolated(task) && (task.diskStays || disk!.answers));
    const lacking = this.#lacks(needsCopy ? [...toRestore, 'ec2'] : toRestore);
    return lacking ?? (hasSource ? undefined : 'no copy of the data can be read');
  }

  #lacks(services: readonly Service[]): string | undefined {
    if (this.#weather.zonesOut().size > 1) return 'two zones are out';
    const down = services.find((service) => this.#weather.isDown(service));
    return down && `${down} is down`;
  }

  /** The spec's hold before a member moves to another zone, and two defragmentations of each member. */
  #repairMs(voters: number): number {
    const { spec } = this.#world.record()!;
    const isHeld = this.#weather.zonesOut().size > 0 && (voters < spec.members || this.#hasAlarm());
    return (
      (isHeld ? spec.zoneOutageHoldMinutes * 60_000 : 0) +
      2 * spec.members * this.#weather.defragmentationMs()
    );
  }

  #hasAlarm(): boolean {
    const raft = this.#ledger.current;
    return raft !== undefined && (raft.nospace || raft.corruptAlarm);
  }
}

const duty = (outcome: string, obstacle: string | undefined, extraMs = 0): Duty => ({
  outcome,
  obstacle,
  extraMs,
});
