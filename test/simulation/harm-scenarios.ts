// Scenarios in which the control plane's own steps can make things worse.

import { type Random, randomOf } from '../fakes/sim/random.ts';
import { type Fault, type Script, type Timed, type Wish, zones } from './script.ts';

type Event<T> = T & Pick<Timed<T>, 'atS' | 'forS' | 'atStep'>;

/** A zone is slow or loses its peers, for all tenants. It may be evacuated, and it may then fail altogether. */
export function withBadZone(script: Script): Script {
  const random = randomOf(script.seed, 'bad zone');
  if (!random.chance(0.08)) return script;
  const zone = random.pick(zones);
  const [atS, forS] = [random.int(100, 200), random.pick([60, 300, 600, 600])];
  const fault = random.pick<Fault>([
    { kind: 'zone-slow', zone, cause: 'disk' },
    { kind: 'zone-slow', zone, cause: 'disk' },
    { kind: 'zone-slow', zone, cause: random.pick(['processor', 'network'] as const) },
    { kind: 'link-cut', zone },
    { kind: 'link-cut', zone, toZone: random.pick(zones.filter((other) => other !== zone)) },
  ]);
  const meanwhile = () => ({ zone, atS: atS + random.int(10, forS), forS: random.pick([100, 300]) });
  const how = random.pick(['dies', 'unreachable'] as const);
  const outage: Event<Fault>[] = random.chance(0.5) ? [{ kind: 'zone-out', how, ...meanwhile() }] : [];
  const evacuation: Event<Wish>[] = random.chance(0.25) ? [{ kind: 'evacuate', ...meanwhile() }] : [];
  const tenants = Math.max(script.tenants ?? 1, random.pick([1, 1, 3]));
  return withEvents(
    { ...baseOf(script, random), tenants },
    600,
    [{ ...fault, atS, forS }, ...outage],
    evacuation,
  );
}

/** A change of members meets a slow member, a pause, a cancel or a failing service at one of its steps. */
export function withDisturbedChange(script: Script): Script {
  const random = randomOf(script.seed, 'disturbed change');
  if (script.stepsFromS !== undefined || !random.chance(0.12)) return script;
  const base = baseOf(script, random);
  const atS = random.int(100, 200);
  const change = random.pick<Wish>([
    { kind: 'resize', size: 'medium' },
    { kind: 'resize', size: 'large' },
    { kind: 'replace', victim: random.int(0, 9) },
    { kind: 'scale', members: base.spec.members === 5 ? 3 : 5 },
  ]);
  const atStep = () => ({ atStep: random.int(0, 20), atS: 0, forS: random.pick([60, 400, 400]) });
  const fault = random.pick<Fault>([
    { kind: 'slow-disk', victim: random.int(0, 9) },
    { kind: 'slow-disk', victim: random.int(0, 9) },
    { kind: 'slow-disk', victim: 'leader' },
    { kind: 'service-down', service: 'cloud-map' },
    { kind: 'dns-operations', failed: 0.7, ms: 45_000 },
  ]);
  const brakes = random.pick<Wish[]>([[], [], [{ kind: 'pause' }], [{ kind: 'cancel' }]]);
  return withEvents(
    { ...base, stepsFromS: atS, quietS: Math.max(base.quietS, atS + 240) },
    700,
    [{ ...fault, ...atStep() }],
    [{ ...change, atS, forS: 1 }, ...brakes.map((brake) => ({ ...brake, ...atStep() }))],
  );
}

/** Other faults often end the cluster before such a scenario has unfolded, so two in three scripts lose them. */
function baseOf(script: Script, random: Random): Script {
  const spec = { ...script.spec, members: random.pick([3, 3, 5] as const) };
  return { ...script, spec, ...(random.chance(2 / 3) && { faults: [], wishes: [] }) };
}

function withEvents(script: Script, firstId: number, faults: Event<Fault>[], wishes: Event<Wish>[]): Script {
  const numbered = <T>(events: T[]) => events.map((event, index) => ({ ...event, id: firstId + index }));
  return {
    ...script,
    faults: [...script.faults, ...numbered(faults)],
    wishes: [...script.wishes, ...numbered(wishes)],
    quietS: Math.max(script.quietS, ...[...faults, ...wishes].map(({ atS, forS }) => atS + forS)),
  };
}
