import * as z from 'zod';
import { fixedLabelOf } from '../contracts/api/team-labels.ts';
import { readFields } from '../contracts/api/values/fields.ts';
import { type Labels, labelsSchema } from '../contracts/spec/labels.ts';
import { sizesInOrder } from '../contracts/spec/sizes.ts';
import { monthsWithin, type Team, teamDefaultsSchema, teamLimitsSchema } from '../lambdas/model/team.ts';

/** The usage report lists all teams in one response. */
export const maxTeams = 200;

/** They leave a tenant at least 30 labels of its own. */
const maxLabels = 15;

const numeric = <S extends z.ZodType>(schema: S) =>
  z.preprocess(
    (value) => (typeof value === 'string' && /^\s*\d+(\.\d+)?\s*$/.test(value) ? Number(value) : value),
    schema,
  );

const { tenants, vcpu, fewestMembers } = teamLimitsSchema.shape;

const entrySchema = z.strictObject({
  name: z
    .string('is required')
    .regex(/^[a-z][a-z0-9-]{0,38}$/, 'must be at most 39 characters: a lower-case letter, then [a-z0-9-]'),
  // Roles and tokens write a prefix with a star.
  prefix: z
    .string('is required: the beginning of the names of its tenants, such as "payments-"')
    .transform((prefix) => prefix.trim().replace(/\*$/, ''))
    .pipe(
      z
        .string()
        .regex(
          /^[a-z][a-z0-9-]{0,37}$/,
          'must be the beginning of a tenant name, such as "payments-": a lower-case letter, then at most 37 of [a-z0-9-]',
        ),
    ),
  limits: teamLimitsSchema
    .extend({ tenants: numeric(tenants), vcpu: numeric(vcpu), fewestMembers: numeric(fewestMembers) })
    .default({}),
  defaults: teamDefaultsSchema.optional(),
  labels: labelsSchema
    .refine((labels) => Object.keys(labels).length <= maxLabels, `must be at most ${maxLabels}`)
    .default({}),
  // An alarm cannot notify a FIFO topic, whose name ends with ".fifo". Other names have no dot (SNS API reference, CreateTopic).
  alertTopicArn: z
    .string()
    .trim()
    .regex(
      /^arn:aws[a-z-]*:sns:[a-z0-9-]+:\d{12}:[\w-]{1,256}$/,
      'must be the ARN of a standard SNS topic, such as arn:aws:sns:us-east-1:123456789012:payments-alerts',
    )
    .optional(),
});

/** Reads amounts such as `"storageGiB": "500 GB"`, and labels, as everywhere else. */
const typedEntrySchema = z.preprocess((entry, context) => {
  const { value, problems } = readFields(entry);
  for (const { field, message } of problems)
    context.addIssue({ code: 'custom', path: field.split('.'), message });
  return value;
}, entrySchema);

/** The setting `teams`. */
export const teamsSettingSchema = z
  .array(typedEntrySchema, 'must be a list such as [{"name": "payments", "prefix": "payments-"}]')
  .max(maxTeams, `must be at most ${maxTeams} teams`)
  .superRefine((teams, context) => {
    for (const message of [...conflictsIn(teams), ...teams.flatMap(refusedDefaults)])
      context.addIssue({ code: 'custom', message });
  });

/** Defaults with which the team could not create a tenant. */
function refusedDefaults({ name, limits, defaults = {} }: Team): string[] {
  const { members = Infinity, size, monthlyBackups = 0 } = defaults;
  const { fewestMembers = 0, largestSize, longestRetentionDays } = limits;
  const isTooLarge = size && largestSize && sizesInOrder.indexOf(size) > sizesInOrder.indexOf(largestSize);
  return [
    members < fewestMembers && 'members is below fewestMembers',
    isTooLarge && 'size is above largestSize',
    monthlyBackups > monthsWithin(longestRetentionDays) && 'monthlyBackups is above longestRetentionDays',
  ].flatMap((problem) => (problem ? `in ${name}, the default of ${problem}` : []));
}

function conflictsIn(teams: readonly Team[]): string[] {
  return teams.flatMap((team, index) =>
    teams.slice(0, index).flatMap((earlier) => conflictBetween(earlier, team) ?? []),
  );
}

function conflictBetween(one: Team, other: Team): string | undefined {
  if (one.name === other.name) return `two teams are named "${one.name}"`;
  const [short, long] = one.prefix.length <= other.prefix.length ? [one, other] : [other, one];
  if (!long.prefix.startsWith(short.prefix)) return undefined;
  return `the prefixes "${short.prefix}" of ${short.name} and "${long.prefix}" of ${long.name} overlap: a tenant named ${long.prefix}db would belong to both teams`;
}

/** The setting `tags` takes precedence over labels, so such a label would never reach a cost report. */
export const overriddenLabels = ({
  teams,
  tags = {},
}: {
  teams: readonly Team[];
  tags?: Labels | undefined;
}): string[] =>
  teams.flatMap((team) =>
    Object.entries(tags).flatMap(([key, value]) => {
      const label = fixedLabelOf(team, key);
      if (label === undefined || label[1] === value) return [];
      return `teams: the label ${label.join('=')} of ${team.name} would be overridden by ${key}=${value} of the setting tags`;
    }),
  );
