import { allPages } from '../../../client/api/client.ts';
import { type Answer, requestFor } from '../../../client/api/request.ts';
import {
  fleetTotals,
  leastAvailableFirst,
  lengthText,
  outageCause,
  outageLoss,
  precisionNote,
  reportTitle,
  shareRangeText,
} from '../../../client/text/availability.ts';
import { plural } from '../../../contracts/api/amounts.ts';
import { readMonth } from '../../options/month.ts';
import { parseSince } from '../../options/since.ts';
import { clockTime, table } from '../../output/format.ts';
import { examples, notes } from '../../output/help-text.ts';
import { UsageError } from '../../system/errors.ts';
import type { CommandContext, CommonOptions } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';

type Report = Answer<'Availability'>;

interface AvailabilityOptions extends CommonOptions {
  readonly since?: string;
  readonly until?: string;
  readonly month?: string;
}

export function defineAvailability(define: Define): void {
  define<AvailabilityOptions>(
    'availability [tenant]',
    (command) =>
      command
        .description('report the uptime and outages of a tenant or the fleet')
        .option(
          '--since <time>',
          'start at a date, time or age, up to 13 months ago (default: 30 days before the end)',
        )
        .option('--until <time>', 'end at a time or age (default: now)')
        .option('--month <yyyy-mm>', 'a calendar month in UTC, or "this" or "last"')
        .addHelpText(
          'after',
          examples(
            'availability acme',
            'availability acme --since 1y',
            'availability --month 2026-11 --json',
          ),
        )
        .addHelpText('after', notes(precisionNote)),
    async (context, options, tenantId) => {
      const query = await periodOf(context, options);
      const api = await context.api();
      if (tenantId !== undefined) {
        const report = await api.call('getAvailability', { tenantId, query });
        return context.print(report, () => reportLines(report, context.world.now()));
      }
      const pages = await allPages(api, requestFor('listAvailability', { query }));
      const items = pages.flatMap((page) => page.items);
      const unreadable = pages.flatMap((page) => page.unreadable ?? []);
      for (const each of unreadable) context.progress(`"${each.tenantId}" is left out. ${each.problem}`);
      const deletedPages = await allPages(
        api,
        requestFor('listAvailability', { query: { ...query, tenants: 'deleted' } }),
      );
      const deleted = deletedPages.flatMap((page) => page.items);
      const all = [...items, ...deleted];
      context.print({ ...fleetTotals(all), items, deleted, unreadable }, () =>
        all.length === 0 ? ['There are no tenants to report on.'] : overviewLines(all, context.world.now()),
      );
    },
  );
}

async function periodOf(context: CommandContext, { since, until, month }: AvailabilityOptions) {
  const read = async (text: string | undefined, flag: string) =>
    text === undefined ? undefined : new Date(await parseSince(context, text, flag)).toISOString();
  if (month === undefined)
    return { since: await read(since, '--since'), until: await read(until, '--until') };
  if ((since ?? until) !== undefined) throw new UsageError('Give either --month, or --since and --until.');
  const period = readMonth(month, context.world.now());
  return { since: period.since, until: period.until };
}

function reportLines(report: Report, now: Date): string[] {
  const { tenantId, since, until, degradedSeconds, seconds, outageCount, outages } = report;
  const rows = outages.map((outage) => [
    clockTime(outage.from, now),
    `${lengthText(outage.seconds)}${outage.isOngoing ? ', ongoing' : ''}`,
    outageCause(outage),
    outageLoss(outage),
  ]);
  return [
    `Tenant      ${tenantId}`,
    `Period      ${clockTime(since, now)} to ${clockTime(until, now)}`,
    `Ready       ${shareRangeText(seconds)}`,
    `Downtime    ${lengthText(seconds.down)}${outageCount > 0 ? ` in ${plural(outageCount, 'outage')}` : ''}`,
    `Degraded    ${lengthText(degradedSeconds)} (ready, with a slow or unhealthy member)`,
    `Unknown     ${lengthText(seconds.unknown)}`,
    `Excluded    ${lengthText(seconds.excluded)} (creation and hibernation)`,
    ...(rows.length > 0 ? ['', ...table(['BEGAN', 'LENGTH', 'CAUSE', 'LOST WRITES'], rows)] : []),
    ...(outageCount > rows.length
      ? [`and ${outageCount - rows.length} earlier ones: list them with --until`]
      : []),
    '',
    precisionNote,
  ];
}

function overviewLines(reports: readonly Report[], now: Date): string[] {
  const [since] = reports.map((report) => report.since).sort();
  const all = [...reports.toSorted(leastAvailableFirst), { tenantId: '(all)', ...fleetTotals(reports) }];
  return [
    `From ${clockTime(since!, now)} to ${clockTime(reports[0]!.until, now)}:`,
    ...table(
      ['TENANT', 'READY', 'OUTAGES', 'DOWNTIME', 'DEGRADED', 'UNKNOWN', 'EXCLUDED'],
      all.map(({ outageCount, seconds, degradedSeconds, ...report }) => [
        ...[reportTitle(report), shareRangeText(seconds), String(outageCount)],
        ...[seconds.down, degradedSeconds, seconds.unknown, seconds.excluded].map(lengthText),
      ]),
    ),
    '',
    precisionNote,
  ];
}
