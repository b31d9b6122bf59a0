import { randomOf } from '../fakes/sim/random.ts';
import { type Fault, faultGroups } from './faults.ts';

/** The members by their roles when a round starts. Their names differ from run to run. */
export const roles = ['the leader', 'follower 1', 'follower 2'] as const;
export type Role = (typeof roles)[number];

export interface ScheduledFault {
  readonly fault: Fault;
  readonly role: Role;
  /** Since the start of the round. */
  readonly atSeconds: number;
}

/** A request of the tenant's owner. It is sent before the first fault, so the faults meet its operation. */
export interface ScheduledRequest {
  /** A pause ends with the faults, and a hibernated tenant is woken then. */
  readonly kind: 'hibernate' | 'restore' | 'pause';
  /** Since the start of the round. */
  readonly cancelAtSeconds?: number;
}

export interface Round {
  readonly number: number;
  readonly request?: ScheduledRequest;
  readonly faults: readonly ScheduledFault[];
  /** Since the start of the round. All its faults end together. */
  readonly healAtSeconds: number;
}

/** A member is replaced in about five seconds, so the next fault usually meets the repair of the previous one. */
const longestGapSeconds = 5;
/** From the last fault of a round to its end. The range includes the tenant's timeouts, so that some rounds exceed them. */
const holdSeconds = { least: 10, most: 45 };
/** Enough time to start every fault of any round and to hold them together. */
export const shortestRoundSeconds = 2 * longestGapSeconds + holdSeconds.least;

/** Share of the rounds that have a request. */
const requestShare = 0.4;

/** Adds a request to some rounds. Their faults stay as they are. */
export function withRequest(seed: number, round: Round): Round {
  const random = randomOf(seed, `request ${round.number}`);
  if (!random.chance(requestShare)) return round;
  const kind = random.pick(['hibernate', 'hibernate', 'restore', 'restore', 'pause'] as const);
  const isCancelled = kind !== 'pause' && random.chance(0.4);
  return { ...round, request: { kind, ...(isCancelled && { cancelAtSeconds: random.int(0, 6) }) } };
}

/** A round depends only on the seed and its number, so a run can start at any round. */
export function drawRound(seed: number, number: number): Round {
  const random = randomOf(seed, `round ${number}`);
  const count = random.int(2, 3);
  const { infrastructure, ...ofMembers } = faultGroups;
  // Without a fault of a member, the control plane would have nothing to do.
  const chosen = new Set<Fault>([random.pick<Fault>(random.pick(Object.values(ofMembers)))]);
  while (chosen.size < count) chosen.add(random.pick<Fault>(random.pick(Object.values(faultGroups))));
  const shuffled = [...chosen]
    .map((fault) => ({ fault, rank: fault.order ? { first: -1, last: 2 }[fault.order] : random.next() }))
    .sort((a, b) => a.rank - b.rank);
  let atSeconds = 0;
  const faults = shuffled.map(({ fault }, index) => {
    if (index > 0) atSeconds += random.int(0, longestGapSeconds);
    return { fault, role: random.pick(roles), atSeconds };
  });
  return { number, faults, healAtSeconds: atSeconds + random.int(holdSeconds.least, holdSeconds.most) };
}

/** The rounds that a run of this length would reach if the tenant recovered instantly. A real run ends earlier. */
export function drawRounds(seed: number, firstRound: number, minutes: number): Round[] {
  const rounds: Round[] = [];
  for (let left = minutes * 60; left >= shortestRoundSeconds; left -= rounds.at(-1)!.healAtSeconds)
    rounds.push(drawRound(seed, firstRound + rounds.length));
  return rounds;
}

export function describeRound({ number, request, faults, healAtSeconds }: Round): string {
  const steps = faults.map(({ fault, role, atSeconds }) => {
    const target = { member: ` (${role})`, zone: ` (zone of ${role})`, tenant: '', aws: '' }[fault.scope];
    return `${atSeconds} s ${fault.name}${target}`;
  });
  const cancel = request?.cancelAtSeconds === undefined ? '' : ` (cancel at ${request.cancelAtSeconds} s)`;
  if (request) steps.unshift(`request ${request.kind}${cancel}`);
  return `Round ${number}: ${steps.join(', ')}, ${healAtSeconds} s heal`;
}
