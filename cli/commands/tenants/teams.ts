import type { Answer } from '../../../client/api/request.ts';
import {
  boundsText,
  costNote,
  measuresOf,
  measureTitles,
  monthlyCost,
  teamWarnings,
} from '../../../client/text/teams.ts';
import { labelsText } from '../../../contracts/spec/labels.ts';
import { deletedDataNote } from '../../deployment/list-deleted.ts';
import { readTeam } from '../../deployment/team.ts';
import { table, valueText } from '../../output/format.ts';
import { examples, notes } from '../../output/help-text.ts';
import type { CommonOptions } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';

type Team = Answer<'Team'>;

export function defineTeams(define: Define): void {
  define<CommonOptions>(
    'teams [team]',
    (command) =>
      command
        .description("show each team's usage, limits and estimated cost")
        .addHelpText('after', examples('teams', 'teams payments', 'teams --json'))
        .addHelpText(
          'after',
          notes(
            "With a name, it also shows the share of each tenant. A team's role sees only that team. See docs/guides/teams.md.",
          ),
        ),
    async (context, options, name) => {
      const api = await context.api();
      const deletedLines = async (team?: string) =>
        options.json || options.output === 'name' ? [] : [(await deletedDataNote(api, team)) ?? []].flat();
      if (name !== undefined) {
        const team = await readTeam(api, name);
        const deleted = await deletedLines(team.name);
        return context.print(team, () =>
          options.output === 'name' ? [team.name] : [...detailLines(team), ...deleted],
        );
      }
      const { items } = await api.call('listTeams');
      const deleted = await deletedLines();
      context.print({ items }, () =>
        options.output === 'name' ? items.map((team) => team.name) : [...overviewLines(items), ...deleted],
      );
    },
  );
}

function overviewLines(teams: readonly Team[]): string[] {
  if (teams[0] === undefined) return ['There are no teams to show. To set one up, see docs/guides/teams.md.'];
  const rows = teams.map((team) => [
    team.name,
    team.prefix,
    ...measuresOf(team).map(({ text }) => text),
    monthlyCost(team.cost.usdPerMonth),
  ]);
  const header = ['TEAM', 'PREFIX', ...measureTitles.map((title) => title.toUpperCase()), 'PER MONTH'];
  return [...table(header, rows), '', ...teams.flatMap(teamWarnings), costNote(teams[0])];
}

const defaultsText = ({ defaults = {} }: Team): string =>
  Object.entries(defaults)
    .map(([name, value]) => `${name} ${valueText(value)}`)
    .join(', ') || 'none';

function detailLines(team: Team): string[] {
  const facts = table(
    ['Team', team.name],
    [
      ['Prefix', team.prefix],
      ...measuresOf(team).map(({ title, text }) => [title, text]),
      ['Per month', monthlyCost(team.cost.usdPerMonth)],
      ['Bounds', boundsText(team)],
      ['Defaults', defaultsText(team)],
      ['Fixed labels', labelsText(team.labels)],
      ['Alert topic', team.alertTopicArn ?? 'none'],
    ],
  );
  const rows = team.tenants.map(({ tenantId, vcpu, storageGiB, size, usdPerMonth }) => [
    tenantId,
    String(vcpu),
    `${storageGiB} GiB`,
    size,
    monthlyCost(usdPerMonth),
  ]);
  const tenants =
    rows.length === 0 ? [] : [...table(['TENANT', 'VCPU', 'STORAGE', 'LARGEST SIZE', 'PER MONTH'], rows), ''];
  return [...facts, '', ...tenants, ...teamWarnings(team), costNote(team)];
}
