import type { Result } from './history.ts';
import type { Fault, Script, Timed, Wish } from './script.ts';
import { longestS, type Outage, type Suffering } from './suffering.ts';

/** A cluster that has a leader again within this time has kept its quorum. */
const electionS = 10;
/** A second fault can meet a restart of ours, which takes this long for the largest simulated database. */
const restartS = 30;
/** The observation that led to a reaction is at most this much older than it. */
const observationS = 10;

interface Harm {
  /** For how long the quorum was lost while the twin kept it. Undefined if clients were only slower. */
  readonly quorumLostS?: number;
}

/**
 * Runs the same faults, at the same times and on the same members, without the optional reactions to slow members.
 * A quorum that these reactions have cost is a problem. Clients that were only slower are not.
 */
export async function compareWithTwins(
  result: Result,
  run: (script: Script) => Promise<Result>,
): Promise<Pick<Result, 'problems' | 'isSlowerThanTwin'>> {
  const { asItRan, suffered } = result;
  const reseeded = [1, 2].map((more) => ({ ...asItRan, seed: asItRan.seed + more, hidesLatenciesFromS: 0 }));
  let harmed = suffered.map((_, tenant) => ({ tenant, harms: [] as Harm[] }));
  // Elections, lost messages and the owner's delays are random, so harm counts only if each twin is spared it.
  for (const script of [forkOf(result), ...reseeded]) {
    if (harmed.length === 0) break;
    const twin = await run(script);
    harmed = harmed.flatMap(({ tenant, harms }) => {
      const harm = harmIn(suffered[tenant]!, twin.suffered[tenant]!);
      return harm === undefined ? [] : { tenant, harms: [...harms, harm] };
    });
  }
  const problems = harmed
    .filter(({ harms }) => harms.every(({ quorumLostS }) => quorumLostS !== undefined))
    .map(({ harms }) => Math.round(harms[0]!.quorumLostS!))
    .map((seconds) => `our reactions have cost the quorum for ${seconds} s, and the twin has kept it`);
  return { problems, isSlowerThanTwin: harmed.length > problems.length };
}

/** The twin that is the very same history until the first reaction, so that it shares all bad luck from before. */
export function forkOf({ script, asItRan, reactedAtS = 0 }: Result): Script {
  const forkS = reactedAtS - observationS;
  const eventsOf = <T extends Timed<Fault | Wish>>(planned: readonly T[], begun: readonly T[]): T[] =>
    planned.flatMap((event) => {
      const asItBegan = begun.find(({ id, kind }) => id === event.id && kind === event.kind);
      if (asItBegan === undefined) return [];
      return asItBegan.atS < forkS ? event : asItBegan;
    });
  return {
    ...asItRan,
    faults: eventsOf(script.faults, asItRan.faults),
    wishes: eventsOf(script.wishes, asItRan.wishes),
    hidesLatenciesFromS: forkS,
  };
}

/** Outages are sampled at most once a second. */
const beginTogether = (a: Outage, b: Outage): boolean => Math.abs(a.fromS - b.fromS) <= 2;

function harmIn(ours: Suffering, twin: Suffering): Harm | undefined {
  // A history with fewer faults is no twin.
  if ([...twin.missedFaults].some((id) => !ours.missedFaults.has(id))) return undefined;
  // A twin whose cluster had to be recovered at that time has not kept its quorum, however quick the recovery was.
  const recoveries = twin.outages.filter(({ endedByRecovery }) => endedByRecovery);
  const onlyOurs = ours.outages.filter((outage) => !recoveries.some((each) => beginTogether(outage, each)));
  if (longestS(onlyOurs) > restartS && longestS(twin.outages) <= electionS)
    return { quorumLostS: longestS(onlyOurs) };
  return ours.impairedS > 2 * twin.impairedS + 60 ? {} : undefined;
}
