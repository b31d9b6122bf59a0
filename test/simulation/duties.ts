import { waitsForApproval } from '../../lambdas/features/4-lifecycle/handover/approval.ts';
import type { TenantRecord } from '../../lambdas/model/record/tenant.ts';
import type { SimMember } from '../fakes/sim/sim-member.ts';
import { canBeSaved, hasData, type JudgeWorld, serves } from './judge-world.ts';
import type { Ledger } from './ledger.ts';
import type { Order } from './orders.ts';
import type { Service } from './script.ts';
import type { Weather } from './weather.ts';

/** An outcome that the tenant is waiting for. The table in docs/development/simulation.md lists them. */
export interface Duty {
  /** For messages, such as "writes resume". */
  readonly outcome: string;
  /** Why the outcome cannot be reached now. The control plane then owes a page instead. */
  readonly obstacle: string | undefined;
  /** Clients cannot write meanwhile, so `Availability` requires that page. */
  readonly isOutage?: boolean;
  /** A page within the deadline meets the duty too. */
  readonly orPage?: true;
  /** Time that the tenant's settings or a slow defragmentation add to the deadline, ms. */
  readonly extraMs: number;
}

/** A task is launched and admitted with ECS's reads. Clients find a new cluster only through Cloud Map. */
const toLaunch: readonly Service[] = ['ecs-reads'];
const toCreate: readonly Service[] = [...toLaunch, 'cloud-map'];
const toRestore: readonly Service[] = [...toCreate, 's3'];

/** Derives from the simulated world which outcomes the control plane owes a tenant. */
export class Duties {
  /** The most voters that have served at the same time, without those that a surge or a scale-in has let go. */
  #mostVoters = 0;
  /** Members that no record lists and that have called the control plane. */
  readonly #unknown = new Set<SimMember>();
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
    const node = nodes().members.get(memberName);
    if (node?.disk !== undefined && !wasRecorded(memberName)) this.#unknown.add(node);
  }

  /** Whether faults have left no member, disk or backup from which the tenant could be recovered. */
  get isBeyondRepair(): boolean {
    const { nodes, volumes } = this.#world;
    if (this.#ledger.current === undefined) return false;
    return (
      !nodes()
        .all()
        .some((node) => hasData(node, volumes)) && !this.#hasBackup()
    );
  }

  #hasBackup(): boolean {
    return this.#world.nodes().bucket.states().length > 0;
  }

  open(): Duty[] {
    const { orders, isItemDamaged, record } = this.#world;
    const isAsleep =
      orders.open?.kind === 'hibernate' ||
      (record()?.status.phase === 'hibernated' && orders.open?.kind !== 'wake');
    return this.#open().map((each) => ({
      ...each,
      isOutage: !isAsleep && !isItemDamaged() && !this.#takesWrites(),
    }));
  }

  #voters(): SimMember[] {
    const { nodes, network } = this.#world;
    return nodes()
      .all()
      .filter((node) => node.raft === this.#ledger.current && serves(node) && !network.isolated(node.task));
  }

  #takesWrites(): boolean {
    return !this.#hasAlarm() && this.#isPublished(this.#voters().filter(({ disk }) => !disk!.blocked));
  }

  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
  #open(): Duty[] {
    const { record, orders, isItemDamaged, wasRecorded } = this.#world;
    const tenant = record();
    if (orders.deleted) return [];
    const [voters, takesWrites] = [this.#voters(), this.#takesWrites()];
    if (isItemDamaged() || tenant === undefined) {
      if ([...this.#unknown].some(({ disk, task }) => disk!.up && !wasRecorded(task.memberName)))
        return [duty('the record is repaired', 'no record lists a running member')];
      const isAwake = tenant !== undefined && tenant.status.phase !== 'hibernated';
      return isAwake && !takesWrites
        ? [{ ...duty('writes resume, or a page', undefined), orPage: true }]
        : [];
    }
    this.#mostVoters = Math.min(tenant.spec.members, Math.max(this.#mostVoters, voters.length));
    // A pause holds all other work, but it does not silence a tenant that takes no writes.
    if (tenant.paused && takesWrites) return [];
    const paused = tenant.paused && 'the tenant is paused';
    const held = paused ?? (waitsForApproval(tenant) ? 'a question waits for approval' : undefined);
    const repairMs = this.#repairMs(tenant, voters);
    const order = orders.open?.kind;
    const ordered: Duty[] = [];
    if (order !== undefined) {
      const obstacle = this.#lacks(toRestore) ?? held ?? (takesWrites ? undefined : this.#whyNoSource(order));
      // Only a hibernation waits for the repair of the cluster.
      const outcome = `the ${order} finishes`;
      ordered.push(
        order === 'hibernate' ? duty(outcome, obstacle ?? this.#storm(), repairMs) : duty(outcome, obstacle),
      );
      // The end of a wake resumes writes, and a hibernation is meant to end them.
      if (order !== 'restore') return ordered;
    }
    if (tenant.status.phase === 'hibernated') return ordered;
    if (takesWrites) {
      return this.#weather.hasLasting && !order ? this.#whileServing(tenant, voters, repairMs) : ordered;
    }
    if (this.#ledger.current === undefined)
      return [duty('the tenant is created', paused ?? this.#lacks(toCreate))];
    if (voters.length === 0) return [...ordered, duty('writes resume', held ?? this.#whyNoRecovery())];
    return [...ordered, duty('writes resume', paused ?? this.#whyNoRepair(tenant, voters), repairMs)];
  }

  /**
   * A restore that has lost its source can fail. A wake and a hibernation without an intact backup need what a recovery
   * needs. That is known from the first download that shows any damage.
   */
  #whyNoSource(order: Order['kind']): string | undefined {
    const mayHaveBackup = this.#hasBackup() || this.#world.nodes().bucket.hasOnlyUnseenDamage;
    return order === 'restore' || mayHaveBackup ? undefined : this.#whyNoRecovery();
  }

  /** Without a lasting fault, the checks at the end of the history cover these. */
  #whileServing({ spec }: TenantRecord, voters: readonly SimMember[], repairMs: number): Duty[] {
    const { orders, nodes, now, calmAt } = this.#world;
    const duties: Duty[] = [];
    if (voters.length < this.#mostVoters) {
      duties.push(duty('a lost member is replaced', this.#lacks(toLaunch) ?? this.#storm(), repairMs));
    }
    const ageMs = now().getTime() - nodes().bucket.newestAt();
    if (ageMs > spec.backup.intervalMinutes * 60_000 && !this.#weather.isDown('s3')) {
      duties.push(duty('a full snapshot that is due is taken', undefined));
    }
    // A restore that fails has not finished, unless a fault that has ended since may have caused that.
    const failed = orders.failedRestore;
    if (failed && failed.at >= calmAt() && !this.#lacks(toRestore) && !nodes().bucket.isDamaged(failed.key)) {
      duties.push(duty('the restore finishes', undefined));
    }
    return duties;
  }

  #isPublished(voters: readonly SimMember[]): boolean {
    const names = new Set(this.#world.names());
    return voters.some(({ task }) => names.has(task.memberName));
  }

  #storm(): string | undefined {
    return this.#world.storm() === undefined ? undefined : 'a storm stops repairs';
  }

  /** For a cluster that has a leader: it lacks DNS records, has an alarm, or is defragmenting. */
  #whyNoRepair({ spec }: TenantRecord, voters: readonly SimMember[]): string | undefined {
    if (!this.#isPublished(voters)) return this.#lacks(toCreate);
    const { corruptAlarm, nospace, garbage } = this.#ledger.current!;
    const needsNewMembers = !corruptAlarm && ((nospace && !garbage) || voters.length < spec.members);
    return this.#storm() ?? (needsNewMembers ? this.#lacks(toLaunch) : undefined);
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
    const lacking = this.#lacks(needsCopy ? [...toRestore, 'ec2'] : toRestore);
    return lacking ?? (this.#hasSource() ? undefined : 'no copy of the data can be read');
  }

  #hasSource(): boolean {
    const { nodes, volumes, network } = this.#world;
    const isReadable = (node: SimMember): boolean =>
      hasData(node, volumes) && !network.isolated(node.task) && (node.task.diskStays || canBeSaved(node));
    return this.#hasBackup() || nodes().all().some(isReadable);
  }

  #lacks(services: readonly Service[]): string | undefined {
    if (this.#weather.zonesOut().size > 1) return 'two zones are out';
    const down = services.find((service) => this.#weather.isDown(service));
    return down && `${down} is down`;
  }

  /** The spec's hold before a member moves to another zone, and two defragmentations of each member. */
  #repairMs({ spec }: TenantRecord, voters: readonly SimMember[]): number {
    const isHeld = this.#weather.zonesOut().size > 0 && (voters.length < spec.members || this.#hasAlarm());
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
