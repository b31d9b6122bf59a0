import { fixedLabelOf } from '../../contracts/api/team-labels.ts';
import type { Labels } from '../../contracts/spec/labels.ts';
import type { Team } from '../model/team.ts';
import { ApiError } from './problem.ts';

/**
 * Refuses to change or remove a label of the team. A request may repeat such a label, and may keep or remove a label of
 * the tenant's own that the team's label has overridden since.
 * @param wanted null removes a label
 * @throws ApiError `label-fixed`
 */
export function requireTeamLabels(
  team: Team | undefined,
  wanted: Readonly<Record<string, string | null>> = {},
  current: Labels = {},
): void {
  for (const [key, value] of Object.entries(wanted)) {
    const fixed = fixedLabelOf(team, key);
    if (team === undefined || fixed === undefined || fixed[1] === value) continue;
    if (value === null ? Object.hasOwn(current, key) : current[key] === value) continue;
    throw new ApiError(
      'label-fixed',
      `Every tenant of team "${team.name}" has the label ${fixed.join('=')}, and only the setting teams can change that. Leave "${key}" out of the request.`,
    );
  }
}
