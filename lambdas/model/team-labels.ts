// The console uses this file, so it loads no schema (lambdas/without-api/browser.ts).

import type { Labels } from '../../contracts/spec/labels.ts';
import type { Team } from './team.ts';

/** The team's label of this key. IAM ignores the case of tag keys, so `Team` is the same key as `team`. */
export const fixedLabelOf = (team: Pick<Team, 'labels'> | undefined, key: string) =>
  Object.entries(team?.labels ?? {}).find(([fixed]) => fixed.toLowerCase() === key.toLowerCase());

/** A tenant's own labels, without those that its team's labels override. */
export const ownLabels = (team: Pick<Team, 'labels'> | undefined, labels: Labels = {}): Labels =>
  Object.fromEntries(Object.entries(labels).filter(([key]) => fixedLabelOf(team, key) === undefined));

/**
 * All labels of a tenant, those of its team first. The team's labels are not stored with the tenant, so a changed
 * setting applies to every tenant at once, and a declaration of the spec never has to repeat them.
 */
export const labelsOf = (team: Pick<Team, 'labels'> | undefined, labels: Labels | undefined): Labels => ({
  ...team?.labels,
  ...ownLabels(team, labels),
});
