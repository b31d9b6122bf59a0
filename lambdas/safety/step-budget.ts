// The rate limit of rule S8. Each cell may take only so many destructive steps in a minute, so that a fault in the control
// plane cannot reach all of its tenants before someone can react.

import type { Step } from '../engine/step.ts';
import { hasFailed } from '../features/1-cluster/quorum/member-health.ts';
import type { TenantRecord } from '../model/record/tenant.ts';

/** In each of a cell's budgets. */
export const destructivePerMinute = 30;

/** A step that is tried again within this time needs no second token. */
const grantKeptMs = 10 * 60_000;

/**
 * The stored name of the budget that pays for a destructive step. Recoveries, the removal of failed members and planned
 * replacements have a budget each, so that none waits for another.
 */
export function budgetOf(step: Step, { cell, members }: TenantRecord): string {
  const budgets = { repair: cell, planned: `${cell}#planned`, recovery: `${cell}#recovery` };
  if (step.kind === 'promote') return budgets.planned;
  if (step.kind !== 'remove-member') return budgets.recovery;
  const member = members[step.member];
  return member?.state === 'voting' && hasFailed(member.seen) ? budgets.repair : budgets.planned;
}

/**
 * Takes a token for the step with this key.
 * @param grants when each recent step got its token, by key
 * @returns the new grants, or undefined if the budget is used up
 */
export function grantToken(
  grants: Readonly<Record<string, string>>,
  key: string,
  now: Date,
): Record<string, string> | undefined {
  const at = now.getTime();
  const kept = Object.fromEntries(
    Object.entries(grants).filter(([, since]) => at - Date.parse(since) < grantKeptMs),
  );
  if (key in kept) return kept;
  const recent = Object.values(kept).filter((since) => at - Date.parse(since) < 60_000).length;
  return recent < destructivePerMinute ? { ...kept, [key]: now.toISOString() } : undefined;
}
