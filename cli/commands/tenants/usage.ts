import { allPages } from '../../../client/api/client.ts';
import { requestFor } from '../../../client/api/request.ts';
import { monthlyCost as dollars } from '../../../client/text/teams.ts';
import { pricesRegion } from '../../../contracts/api/cost/prices.ts';
import { labelsText } from '../../../contracts/spec/labels.ts';
import { CannotCheck } from '../../check/cannot-check.ts';
import { type Amounts, amountNames, type Bill, billOf } from '../../cost/bill.ts';
import { estimateCost } from '../../cost/estimate.ts';
import type { Api } from '../../deployment/api.ts';
import { readTeam } from '../../deployment/team.ts';
import { readMonth } from '../../options/month.ts';
import { csvLine } from '../../output/csv.ts';
import { plural, table } from '../../output/format.ts';
import { examples, notes } from '../../output/help-text.ts';
import { UsageError } from '../../system/errors.ts';
import type { CommandContext, CommonOptions } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';
import { defaultCostInput } from '../other/cost.ts';

interface UsageOptions extends CommonOptions {
  readonly month?: string;
  readonly csv?: boolean;
}

const costNote = `Costs are estimates at the list prices of ${pricesRegion}. They leave out writes, kept snapshots, the backups of deleted tenants, Object Lock and a copy of the backups.`;

export function defineUsage(define: Define): void {
  define<UsageOptions>(
    'usage [team]',
    (command) =>
      command
        .description("report a month's usage and estimated cost by team and tenant")
        .option('--month <yyyy-mm>', 'a calendar month in UTC, or "this" or "last" (default: this)')
        .option('--csv', 'print one row for each tenant, as CSV')
        .addHelpText(
          'after',
          examples('usage --month last', 'usage payments --month 2026-11', 'usage --month last --csv'),
        )
        .addHelpText('after', notes(`Deleted tenants are included. ${costNote} See docs/guides/teams.md.`)),
    async (context, options, name) => {
      if (options.csv && context.json) throw new UsageError('Give either --csv, or JSON or YAML output.');
      const now = context.world.now();
      const month = readMonth(options.month ?? 'this', now);
      const api = await context.api();
      const team = name === undefined ? undefined : await readTeam(api, name);
      const [all, fixedUsdPerMonth] = await Promise.all([
        readUsage(context, api, month.name),
        readFixedCost(context, api),
      ]);
      const until = [month.until, now.toISOString()].sort()[0]!;
      const bill = billOf(
        all,
        { fixedUsdPerMonth: fixedUsdPerMonth ?? 0, until },
        (tenant) => team === undefined || tenant.team === team.name,
      );
      for (const { tenantId } of bill.tenants.filter(({ unknownHours }) => unknownHours > 0))
        context.progress(`The resources of "${tenantId}" were not recorded, so only its hours are counted.`);
      context.print({ month: month.name, until, fixedUsdPerMonth, ...bill }, () =>
        options.csv ? csvLines(month.name, bill) : billLines(month.name, until < month.until, bill),
      );
    },
  );
}

async function readUsage(context: CommandContext, api: Api, month: string) {
  // In this order, a tenant that is deleted meanwhile is listed twice instead of not at all.
  const existing = await allPages(api, requestFor('listUsage', { query: { month } }));
  const deleted = await allPages(api, requestFor('listUsage', { query: { month, tenants: 'deleted' } }));
  for (const { tenantId, problem } of existing.flatMap((page) => page.unreadable ?? []))
    context.progress(`"${tenantId}" is left out. ${problem}`);
  const all = [...existing, ...deleted].flatMap(({ items }) => items);
  return [...new Map(all.map((tenant) => [tenant.id, tenant])).values()];
}

/** In USD a month. Null for a caller that may not see all tenants, or the deployment's settings. */
async function readFixedCost(context: CommandContext, api: Api): Promise<number | null> {
  const leftOut = (why: string) => {
    context.progress(`The share of the deployment's fixed cost is left out, because ${why}`);
    return null;
  };
  if (api.team !== undefined || context.world.env.NANNY_TOKEN)
    return leftOut("it depends on all tenants. An administrator's report with AWS credentials has it.");
  // Loaded lazily because it imports an AWS client.
  const { readDeployedSettings } = await import('../../cost/deployed-settings.ts');
  try {
    return estimateCost({ ...defaultCostInput, ...(await readDeployedSettings(api.target)) }).fixed.usd;
  } catch (error) {
    if (!(error instanceof CannotCheck)) throw error;
    return leftOut(`its stacks could not be read: ${error.message}`);
  }
}

const csvLines = (month: string, { tenants }: Bill) =>
  [
    ['month', 'team', 'tenant', 'id', 'deletedAt', ...amountNames, 'labels'],
    ...tenants.map((tenant) => [
      ...[month, tenant.team ?? '', tenant.tenantId, tenant.id, tenant.deletedAt ?? ''],
      ...amountNames.map((name) => tenant[name]),
      Object.keys(tenant.labels).length === 0 ? '' : labelsText(tenant.labels),
    ]),
  ].map((cells) => ({ verbatim: csvLine(cells) }));

function billLines(month: string, isRunning: boolean, { tenants, teams, total }: Bill): string[] {
  if (tenants.length === 0) return [`No tenant existed in ${month}.`];
  const cells = ({ hours, vcpuHours, storageGiBHours, usd, fixedUsd, totalUsd }: Amounts) => [
    ...[hours, vcpuHours, storageGiBHours].map((amount) =>
      amount.toLocaleString('en-US', { maximumFractionDigits: amount < 10 ? 2 : 0 }),
    ),
    ...[usd, fixedUsd, totalUsd].map(dollars),
  ];
  const rows = teams.flatMap((sum) => [
    ...tenants
      .filter(({ team }) => team === sum.team)
      .map((tenant) => [
        tenant.team ?? '-',
        `${tenant.tenantId}${tenant.deletedAt ? ' (deleted)' : ''}`,
        ...cells(tenant),
      ]),
    [sum.team ?? '-', `(${plural(sum.tenants, 'tenant')})`, ...cells(sum)],
  ]);
  return [
    `Usage in ${month} (UTC)${isRunning ? ', until now' : ''}:`,
    ...table(
      ['TEAM', 'TENANT', 'HOURS', 'VCPU HOURS', 'GIB HOURS', 'COST', 'FIXED SHARE', 'TOTAL'],
      teams.length > 1 ? [...rows, ['(all)', '', ...cells(total)]] : rows,
    ),
    '',
    costNote,
  ];
}
