import { type Command, Option } from 'commander';
import { type Labels, labelsText } from '../../contracts/spec/labels.ts';
import type { TenantDocument } from '../../lambdas/api/tenant-document.ts';
import { allItems, allPages } from '../../lambdas/api-client/client.ts';
import { routes } from '../../lambdas/api-client/generated/routes.ts';
import type { TimelineEvent } from '../../lambdas/model/operation.ts';
import type { Api } from '../api.ts';
import { type CommonOptions, examples } from '../context.ts';
import { plural, table } from '../format.ts';
import { hasLabels, label } from '../labels.ts';
import { listTenants } from '../list-tenants.ts';
import { operationLines, tenantLines, tenantTable, timelineLines } from '../show-tenant.ts';
import { wholeNumber } from '../values.ts';
import type { Define } from './index.ts';
import { parseSince } from './logs.ts';
import { poll } from './poll.ts';

const limitOption = (command: Command, what: string) =>
  command.option('--limit <n>', `show at most this many ${what}`, wholeNumber, 50);

interface LimitOptions extends CommonOptions {
  readonly limit: number;
}

export function defineReading(define: Define): void {
  define<CommonOptions & { label?: Labels }>(
    'list',
    (command) =>
      command
        .description('list all tenants')
        .option('--label <key=value>', 'only tenants with this label (repeatable)', label)
        .addHelpText('after', examples('list', 'list --label team=payments', 'list --json')),
    async (context, { label: wanted }) => {
      const api = await context.api();
      const { items: all, unreadable } = await listTenants(api);
      const items = all.filter(({ spec }) => hasLabels(spec.labels, wanted));
      for (const { tenantId, problem } of unreadable)
        context.progress(`"${tenantId}" is unreadable. ${problem}`);
      context.print({ items, ...(unreadable.length > 0 && { unreadable }) }, () => {
        if (items.length + unreadable.length > 0) {
          return tenantTable(items, context.world.now(), context.wide, unreadable);
        }
        return all.length === 0
          ? ['No tenants yet. Create one: nanny create acme --members 3 --wait']
          : [`None of ${plural(all.length, 'tenant')} has the label ${labelsText(wanted ?? {})}.`];
      });
    },
  );

  define<CommonOptions & { watch?: boolean }>(
    'get <tenant>',
    (command) =>
      command
        .description('show the members, health and conditions of a tenant')
        .option('--watch', 'print again on every change, until Ctrl-C')
        .addHelpText('after', examples('get acme', 'get acme --watch', 'get acme --json')),
    async (context, { watch }, tenantId) => {
      const api = await context.api();
      const read = () => api.call(routes.getTenant({ tenantId }));
      let last = '';
      const show = (tenant: TenantDocument): void => {
        // Every reconcile updates `seenAt`, which by itself is not worth printing.
        const now = JSON.stringify(tenant, (name, value) => (name === 'seenAt' ? undefined : value));
        if (now === last) return;
        if (last !== '' && !context.json) context.world.output.out('');
        last = now;
        context.print(tenant, () => tenantLines(tenant, context.world.now()));
      };
      show(await read());
      if (watch) await poll(context, read, show);
    },
  );

  define<LimitOptions & { since?: string; follow?: boolean }>(
    'timeline <tenant>',
    (command) =>
      limitOption(command, 'events')
        .addOption(
          new Option('--since <time>', 'show all events since a time or age, such as 14:00 or 2d').implies({
            limit: Infinity,
          }),
        )
        .description('show the recent events of a tenant, oldest first')
        .option('--follow', 'keep printing new events, until Ctrl-C')
        .addHelpText(
          'after',
          examples('timeline acme', 'timeline acme --follow', 'timeline acme --since 2d'),
        ),
    async (context, options, tenantId) => {
      const api = await context.api();
      const sinceMs = options.since === undefined ? 0 : await parseSince(context, options.since);
      const read = (limit = Number.isFinite(options.limit) ? options.limit : 50) =>
        eventsSince(api, tenantId, sinceMs, limit);
      const items = await read(options.limit);
      if (options.since !== undefined && context.world.now().getTime() - sinceMs > 31 * 86_400_000)
        context.progress(
          `Events are kept for 30 days. For older outages: nanny availability ${tenantId} --since 1y`,
        );
      context.print({ items }, () =>
        items.length === 0
          ? [
              `Tenant "${tenantId}" has no events in ${options.since === undefined ? 'the last 30 days' : 'that period'}.`,
            ]
          : timelineLines(items, context.world.now(), context.wide),
      );
      if (!options.follow) return;
      const shown = new Set(items.map(({ eventId }) => eventId));
      await poll(context, read, (latest) => {
        const fresh = latest.filter(({ eventId }) => !shown.has(eventId));
        for (const { eventId } of fresh) shown.add(eventId);
        // Without the header.
        if (fresh.length > 0)
          context.print({ items: fresh }, () =>
            timelineLines(fresh, context.world.now(), context.wide).slice(1),
          );
      });
    },
  );

  define<LimitOptions>(
    'operations <tenant> [operation]',
    (command) =>
      limitOption(command, 'operations')
        .description('list operations and their steps, newest first')
        .addHelpText('after', examples('operations acme')),
    async (context, options, tenantId, operationId) => {
      const api = await context.api();
      if (operationId) {
        const operation = await api.call(routes.getOperation({ tenantId, operationId }));
        context.print(operation, () => operationLines([operation], context.world.now()));
        return;
      }
      const items = await allItems(api, routes.listOperations({ tenantId }), options.limit);
      context.print({ items }, () =>
        items.length === 0
          ? [`No operations on "${tenantId}" yet.`]
          : operationLines(items, context.world.now()),
      );
    },
  );

  define(
    'versions',
    (command) =>
      command
        .description('list the etcd versions that this deployment offers')
        .addHelpText('after', examples('versions')),
    async (context) => {
      const api = await context.api();
      const versions = await api.call(routes.getVersions());
      context.print(versions, () =>
        table(
          ['VERSION', 'STATE', 'NOTE'],
          versions.offered.map(({ version, state, reason, runsAs }) => [
            version === versions.default ? `${version} (default)` : version,
            state,
            [runsAs && `new members run ${runsAs} instead`, reason].filter(Boolean).join('; '),
          ]),
        ),
      );
    },
  );
}

/** Newest first. */
async function eventsSince(api: Api, tenantId: string, sinceMs: number, limit: number) {
  const isWanted = ({ at }: TimelineEvent) => Date.parse(at) >= sinceMs;
  const pages = await allPages(
    api,
    routes.getTimeline({ tenantId }),
    limit,
    ({ items }) => !items.every(isWanted),
  );
  return pages.flatMap(({ items }) => items.filter(isWanted));
}
