import { plural } from '../../lib/amounts.ts';
import type { TenantRecord } from '../../model/tenant.ts';
import type { VersionGate } from '../versions/version-rules.ts';
import { aheadInWave, placeOf } from './order.ts';
import { type Rollout, waves } from './rollout.ts';
import { type Standing, standingOf } from './tenant.ts';

/** `stopped.by` of a fleet patch that has stopped automatically. */
export const stoppedByItself = 'etcd-nanny';

/** How many tenants are patched at the same time, which limits the impact of a bad release. */
export const parallel = 10;
/**
 * A patch that takes longer is stuck. Five members take a minute and the time that their clients need
 * (`clientRefreshSeconds`), and longer with much data.
 */
const stuckAfterMs = 60 * 60_000;
const eventsKept = 100;
/** The rollout takes up no more tenants while this many are held, so that its item stays below DynamoDB's 400 KB. */
const mostHeld = 1_000;
/** How many held tenants one turn checks. Turns are three seconds apart. */
const heldInTurn = 50;

export interface FleetView {
  /** All existing tenants. */
  readonly tenantIds: readonly string[];
  /** Records of the tenants that `readsFor` names; undefined: there is no such tenant any more. */
  readonly tenants: ReadonlyMap<string, TenantRecord | undefined>;
  /** Those of them whose records cannot be read. @default none */
  readonly unreadable?: ReadonlySet<string>;
  /** Tenants that are unhealthy now, including those that the patch has not reached. */
  readonly unhealthy: readonly { readonly tenantId: string; readonly since: string }[];
  /** Repairs wait for their turn, so no patch begins. */
  readonly repairsWait?: boolean;
}

export interface FleetTurn {
  readonly rollout: Rollout;
  /** Tenants whose patch is to be started. Each is already in `patching`, so that a crash loses none. */
  readonly start: readonly string[];
  /** Why the rollout stops automatically. */
  readonly stops?: string;
}

/** The tenants whose records a turn has to read. */
export const readsFor = (
  rollout: Rollout,
  view: Pick<FleetView, 'tenantIds' | 'unhealthy'>,
  now: Date,
): string[] => [
  ...new Set([
    ...rollout.patching.map(({ tenantId }) => tenantId),
    ...heldToCheck(rollout, now).map(({ tenantId }) => tenantId),
    ...view.unhealthy.map(({ tenantId }) => tenantId),
    ...aheadInWave(rollout, view.tenantIds).slice(0, 2 * parallel),
  ]),
];

function heldToCheck({ held }: Rollout, now: Date): Rollout['held'] {
  const part = Math.floor(now.getTime() / 3_000) % Math.ceil(held.length / heldInTurn);
  return held.slice(part * heldInTurn, (part + 1) * heldInTurn);
}

/** Plans the next turn of a running rollout from the state of its tenants. */
export function planFleet(rollout: Rollout, view: FleetView, gate: VersionGate, now: Date): FleetTurn {
  const standing = (tenantId: string): Standing =>
    view.unreadable?.has(tenantId)
      ? { is: 'held', reason: 'its record is unreadable' }
      : standingOf(view.tenants.get(tenantId), rollout, gate, now);
  const regression = regressionIn(rollout, view, standing, now);
  if (regression !== undefined) {
    const at = now.toISOString();
    const message = `Stopped: ${regression}.`;
    const stopped = { at, by: stoppedByItself, reason: regression };
    return {
      rollout: withEvent({ ...rollout, state: 'stopped', stopped }, message, now),
      start: [],
      stops: regression,
    };
  }
  const settled = settle(rollout, standing);
  if (view.repairsWait) return { rollout: settled, start: [] };
  const taken = takeUp(settled, view, standing, now);
  return taken.start.length > 0 || taken.rollout.patching.length > 0
    ? taken
    : { ...taken, rollout: proceed(taken.rollout, view, now) };
}

/** Has the rollout made a tenant unhealthy? Every tenant that it has patched or is patching counts, whatever the reason may be. */
function regressionIn(
  rollout: Rollout,
  { unhealthy }: FleetView,
  standing: (tenantId: string) => Standing,
  now: Date,
): string | undefined {
  for (const { tenantId, since } of rollout.patching) {
    const is = standing(tenantId);
    if (is.is === 'unhealthy') return `${tenantId} is unhealthy: ${is.reason}`;
    if (is.is === 'patching' && now.getTime() - Date.parse(since) > stuckAfterMs) {
      return `the patch of ${tenantId} has not ended within ${stuckAfterMs / 60_000} minutes`;
    }
  }
  for (const { tenantId, since } of unhealthy) {
    if (since < rollout.createdAt || placeOf(rollout, tenantId) > rollout.reached) continue;
    const is = standing(tenantId);
    if (is.is === 'unhealthy')
      return `${tenantId}, which runs ${rollout.version}, is unhealthy: ${is.reason}`;
  }
  return undefined;
}

/** Removes tenants whose patch has ended from `patching`. They count as patched, held or skipped. */
function settle(rollout: Rollout, standing: (tenantId: string) => Standing): Rollout {
  const over = rollout.patching.filter(
    ({ tenantId }) => !['patching', 'ready'].includes(standing(tenantId).is),
  );
  const done = over.filter(({ tenantId }) => standing(tenantId).is === 'patched').length;
  const untested = over.filter(({ tenantId }) => 'untested' in standing(tenantId)).length;
  const held = over.flatMap((each) => {
    const is = standing(each.tenantId);
    return is.is === 'held' ? [{ ...each, reason: is.reason }] : [];
  });
  return {
    ...rollout,
    patching: rollout.patching.filter((each) => !over.includes(each)),
    held: [...rollout.held, ...held],
    patchedInWave: rollout.patchedInWave + done - untested,
    patched: rollout.patched + done,
    passedOver: rollout.passedOver + over.length - done - held.length,
  };
}

/** Begins with held tenants that are ready, then takes the next ones of the wave. */
function takeUp(
  rollout: Rollout,
  view: FleetView,
  standing: (tenantId: string) => Standing,
  now: Date,
): { rollout: Rollout; start: string[] } {
  const since = now.toISOString();
  const patching = [...rollout.patching];
  const start = patching.flatMap(({ tenantId }) => (standing(tenantId).is === 'ready' ? [tenantId] : []));
  let { reached, passedOver, patched } = rollout;
  const held: Rollout['held'] = [];
  const take = (tenantId: string, heldSince = since): boolean => {
    const is = standing(tenantId);
    if (is.is === 'held') held.push({ tenantId, since: heldSince, reason: is.reason });
    else if (is.is === 'ready') {
      if (patching.length >= parallel) return false;
      patching.push({ tenantId, since });
      start.push(tenantId);
    } else if (is.is === 'patching') patching.push({ tenantId, since });
    else passedOver += 1;
    return true;
  };
  for (const each of rollout.held) {
    if (!view.tenants.has(each.tenantId) || !take(each.tenantId, each.since)) held.push(each);
  }
  for (const tenantId of aheadInWave(rollout, view.tenantIds).slice(0, 2 * parallel)) {
    if (held.length >= mostHeld || !take(tenantId)) break;
    reached = placeOf(rollout, tenantId);
  }
  const next = { ...rollout, patching, held, reached, passedOver, patched };
  return { rollout: start.length > 0 ? withEvent(next, `Patching ${start.join(', ')}.`, now) : next, start };
}

/** While no tenant is being patched: watches the wave for `bakeMinutes`, begins the next one, or ends the rollout. */
function proceed(rollout: Rollout, view: FleetView, now: Date): Rollout {
  if (aheadInWave(rollout, view.tenantIds).length > 0) return rollout;
  const { name } = waves[rollout.wave]!;
  const last = rollout.wave === waves.length - 1;
  if (last) {
    // Held tenants may wait for their maintenance windows for days: the rollout stays open until then.
    if (rollout.held.length > 0) return rollout;
    const message = `Done: ${plural(rollout.patched, 'tenant')} patched, ${rollout.passedOver} skipped.`;
    return withEvent({ ...rollout, state: 'done' }, message, now);
  }
  // If no tenant of the wave could be patched yet, the wave has proven nothing, and the next one has to wait.
  if (rollout.patchedInWave === 0 && rollout.held.length > 0) return rollout;
  const { bakingSince = now.toISOString(), ...rest } = rollout;
  const bakedAt = Date.parse(bakingSince) + rollout.bakeMinutes * 60_000;
  if (rollout.patchedInWave > 0 && now.getTime() < bakedAt) {
    if (rollout.bakingSince !== undefined) return rollout;
    const until = new Date(bakedAt).toISOString();
    return withEvent(
      { ...rollout, bakingSince },
      `Wave ${name} is patched; monitoring it until ${until}.`,
      now,
    );
  }
  const wave = rollout.wave + 1;
  return withEvent({ ...rest, wave, patchedInWave: 0 }, `Wave ${waves[wave]!.name} begins.`, now);
}

export const withEvent = (rollout: Rollout, message: string, now: Date): Rollout => ({
  ...rollout,
  events: [...rollout.events, { at: now.toISOString(), message }].slice(-eventsKept),
});
