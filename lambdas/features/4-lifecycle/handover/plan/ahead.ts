import { isAnswered } from '../../../../engine/observe/observation.ts';
import { quorumLoss } from '../../../1-cluster/quorum/health-problem.ts';
import { isTooNew } from '../../../1-cluster/versions/version-rules.ts';
import type { Assessment } from './candidates.ts';
import { launchNext } from './next-members.ts';
import type { LaunchOptions, Next, Situation } from './situation.ts';
import { makeSource } from './source.ts';

/**
 * Uses the time in which a recovery waits for an operator's approval to stop members that do not answer. Before that
 * stop, the new tasks have to be up and the backup has to be restored to a snapshot. Neither touches the old cluster,
 * so both are done now. If the members return, `undo` drops the results.
 *
 * The members may still be serving, so nothing is concluded from that snapshot: the sources are listed and compared
 * again after the stop. For the same reason no disk is copied yet. During a storm (rule S8) and with the recovery
 * policy `approve`, nothing is prepared before the approval.
 *
 * @returns a step or undefined, but never a wait, because the caller is already waiting for the approval
 */
export function prepareAhead(
  situation: Situation,
  { best }: Assessment,
  place: LaunchOptions,
): Next | undefined {
  const { tenant, observation, now, handover } = situation;
  const isSilent = !isAnswered(observation) && quorumLoss(tenant, observation, now)?.mayServe;
  const isHeld = handover.isHeldInStorm || tenant.spec.recovery === 'approve';
  if (!isSilent || isHeld || best === undefined) return undefined;
  // Such a backup changes the version in the spec, which has to wait for the approval.
  if (best.kind === 'backup' && isTooNew(best.pin.etcdVersion, tenant.spec.version)) return undefined;
  const next = launchNext(tenant, now, place) ?? makeSource(situation, best, place);
  return next?.kind === 'step' ? next : undefined;
}
