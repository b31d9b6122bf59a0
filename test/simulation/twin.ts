import type { Result } from './history.ts';
import type { Script } from './script.ts';
import type { Suffering } from './suffering.ts';

/** A cluster that has a leader again within this time has kept its quorum. */
const electionS = 10;
/** A second fault can meet a restart of ours, which takes this long for the largest simulated database. */
const restartS = 30;
/** Elections, lost messages and the owner's delays are random, so harm counts only if each of these twins is spared it. */
const twins = 3;

/**
 * Runs the same faults, at the same times and on the same members, without the optional reactions to slow members.
 * @returns how these reactions have made things worse, if they have
 */
export async function harmOfReactions(
  { asItRan, suffered }: Result,
  run: (script: Script) => Promise<Result>,
): Promise<string | undefined> {
  let harmed = suffered.map((_, tenant) => ({ tenant, harm: '' }));
  for (let index = 0; index < twins && harmed.length > 0; index++) {
    const twin = await run({ ...asItRan, seed: asItRan.seed + index, isTwin: true });
    harmed = harmed.flatMap(({ tenant }) => {
      const harm = harmIn(suffered[tenant]!, twin.suffered[tenant]!);
      return harm === undefined ? [] : { tenant, harm };
    });
  }
  return harmed[0]?.harm;
}

function harmIn(ours: Suffering, twin: Suffering): string | undefined {
  // A history with fewer faults is no twin.
  if ([...twin.missedFaults].some((id) => !ours.missedFaults.has(id))) return undefined;
  if (ours.longestOutageS > restartS && twin.longestOutageS <= electionS)
    return `our reactions have cost the quorum for ${Math.round(ours.longestOutageS)} s, and the twin has kept it`;
  return ours.impairedS > 2 * twin.impairedS + 60
    ? `with our reactions clients were impaired for ${Math.round(ours.impairedS)} s, and in the twin for ${Math.round(twin.impairedS)} s`
    : undefined;
}
