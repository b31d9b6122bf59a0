import { mayWait, takeRepairTurn } from '../engine/turns.ts';
import { waitingUntil } from '../features/3-maintenance/repair/changes.ts';
import type { RuleNumber } from '../safety/rule.ts';
import { finish, type Pass, retryWithin } from './pass.ts';

const retrySeconds = 60;

/**
 * Ends a reconcile whose step a safety rule has refused. A repair that a storm holds back takes a new turn. Thousands
 * of them then try again at the rate of the queue, and also resume at that rate when the storm is over.
 */
export async function retryAfterRefusal(pass: Pass, rule: RuleNumber): Promise<void> {
  const { deps, controller, held } = pass;
  if (rule === 'S8' && controller.name === 'remediate' && mayWait(held.tenant())) {
    const turn = await takeRepairTurn(deps);
    if (turn.getTime() - deps.clock.now().getTime() > retrySeconds * 1_000)
      return finish(pass, (stored) => waitingUntil(stored, turn));
  }
  return retryWithin(pass, retrySeconds);
}
