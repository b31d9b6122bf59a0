import type { Labels } from '../spec/labels.ts';

interface LabeledTeam {
  readonly labels?: Labels | undefined;
}

/** The team's label of this key. IAM ignores the case of tag keys, so `Team` is the same key as `team`. */
export const fixedLabelOf = (team: LabeledTeam | undefined, key: string) =>
  Object.entries(team?.labels ?? {}).find(([fixed]) => fixed.toLowerCase() === key.toLowerCase());

/** A tenant's own labels, without those that its team's labels override. */
export const ownLabels = (team: LabeledTeam | undefined, labels: Labels = {}): Labels =>
  Object.fromEntries(Object.entries(labels).filter(([key]) => fixedLabelOf(team, key) === undefined));

/**
 * All labels of a tenant, those of its team first. The team's labels are not stored with the tenant, so a changed
 * setting applies to every tenant at once, and a declaration of the spec never has to repeat them.
 */
export const labelsOf = (team: LabeledTeam | undefined, labels: Labels | undefined): Labels => ({
  ...team?.labels,
  ...ownLabels(team, labels),
});
