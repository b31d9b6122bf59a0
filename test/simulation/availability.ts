import { conditionsNow } from '../../lambdas/engine/age.ts';
import { controlPlane } from '../fakes/sim/network.ts';
import type { Clients } from './clients.ts';
import type { Complain, JudgeWorld } from './judge-world.ts';
import type { Weather } from './weather.ts';

// The allowances that docs/concepts/availability.md states. They are repeated here, so that the product cannot move them.
const allowanceMs = 5 * 60_000;
/** For a planned outage. */
const perGiBMs = 2 * 60_000;
/** For an outage that no member can report, which the next health check finds. */
const healthCheckMs = 3 * 60_000;

/** With these faults, functions do not run or do not get their messages, or have a wrong clock. */
export const controlPlaneFaults = [
  'messages',
  'crashes',
  'throttling',
  'slow-calls',
  'stalls',
  'clock',
] as const;

/** Brief service ends an outage. So in every window of two allowances, this share of the writes has to succeed too. */
const leastShare = 0.25;

interface Probe {
  readonly at: number;
  readonly succeeded: boolean;
}

interface Outage {
  since: number;
  readonly isPlanned: boolean;
  isUnreported: boolean;
  hasPaged: boolean;
}

/** Judges the tenant as a client sees it: if writes fail for longer than the allowance, it has paged and is not `Ready`. */
export class Availability {
  /** Whether writes succeed, are not expected to, or have paged. */
  settled = false;
  #outage: Outage | undefined;
  /** Since the last page, or the last time that no service was owed. */
  #probes: Probe[] = [];
  #excusedAt = Number.NEGATIVE_INFINITY;
  #mostBytes = 0;
  #writesByName = 0;
  readonly #world: JudgeWorld;
  readonly #weather: Weather;
  readonly #clients: Clients;
  readonly #complain: Complain;

  constructor(world: JudgeWorld, weather: Weather, clients: Clients, complain: Complain) {
    this.#world = world;
    this.#weather = weather;
    this.#clients = clients;
    this.#complain = complain;
  }

  /** Call this every few seconds. */
  check(isPaging: () => boolean): void {
    const { record, orders, nodes } = this.#world;
    const now = this.#world.now().getTime();
    this.#mostBytes = Math.max(this.#mostBytes, nodes().rafts.at(-1)?.inUse ?? 0);
    const isOff = this.#isAskedOff();
    const cannotRun = this.cannotRun();
    if (cannotRun) this.#excusedAt = now;
    this.settled = true;
    const succeeded = isOff || cannotRun || this.#clients.probe();
    this.#probes.push({ at: now, succeeded });
    if (isOff || cannotRun || (!succeeded && isPaging())) this.#probes = [];
    if (succeeded) {
      this.#outage = undefined;
      return;
    }
    const isPlanned = orders.open !== undefined || record()?.operation?.kind === 'create';
    this.#outage ??= { since: now, isPlanned, isUnreported: now - this.#excusedAt < 60_000, hasPaged: false };
    const outage = this.#outage;
    // The tenant may have served for a few seconds between two checks.
    if (this.#clients.writesByName > this.#writesByName) outage.since = now;
    this.#writesByName = this.#clients.writesByName;
    if (now - outage.since < 60_000) outage.isUnreported ||= this.#isUnreported();
    outage.hasPaged ||= isPaging();
    const limitMs =
      allowanceMs +
      (outage.isPlanned ? (perGiBMs * this.#mostBytes) / 2 ** 30 : 0) +
      (outage.isUnreported ? healthCheckMs : 0);
    this.settled = outage.hasPaged;
    this.#checkShare(now, 2 * limitMs);
    if (now - outage.since <= limitMs) return;
    const what = `a client has been unable to write for ${Math.round(limitMs / 60_000)} min`;
    const ready = conditionsNow(record()!, this.#world.now()).find(({ type }) => type === 'Ready');
    if (ready?.status === 'True') this.#complain(`G5: ${what}, and Ready is True`);
    if (!outage.hasPaged) this.#complain(`G5: ${what}, and nothing has paged`);
  }

  #checkShare(now: number, windowMs: number): void {
    const window = this.#probes.filter(({ at }) => now - at < windowMs);
    const share = window.filter(({ succeeded }) => succeeded).length / window.length;
    if (window.length === this.#probes.length || share >= leastShare) return;
    const minutes = Math.round(windowMs / 60_000);
    this.#complain(
      `G5: ${Math.round(share * 100)} % of the writes in ${minutes} min have succeeded, and nothing has paged`,
    );
  }

  /** The owner has asked for a deletion, or for a hibernation that no wake or restore has followed. */
  #isAskedOff(): boolean {
    const { orders, record } = this.#world;
    if (orders.deleted || (orders.open?.kind === 'hibernate' && !orders.open.cancelled)) return true;
    const { status, handover } = record() ?? {};
    return status?.phase === 'hibernated' && orders.open?.kind !== 'wake' && handover === undefined;
  }

  /** Without its item in the table, the control plane cannot run for a tenant. `Duties` says what it owes then. */
  cannotRun(): boolean {
    const { isItemDamaged, record } = this.#world;
    return (
      isItemDamaged() ||
      record() === undefined ||
      this.#weather.isDown('cloudwatch') ||
      controlPlaneFaults.some((kind) => this.#weather.on(kind).length > 0)
    );
  }

  /** No member that knows of the outage can tell the control plane. Members know nothing of DNS. */
  #isUnreported(): boolean {
    const { nodes, network, names } = this.#world;
    const listening = nodes()
      .all()
      .filter(({ listens }) => listens);
    const reachable = listening.filter(({ task }) => network.links(task, controlPlane));
    const isUnnamed = [...names()].length === 0 && this.#weather.on('records-deleted').length > 0;
    return isUnnamed || (listening.length > 0 && reachable.length === 0);
  }
}
