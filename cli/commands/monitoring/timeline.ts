import { Option } from 'commander';
import { allPages } from '../../../client/api/client.ts';
import type { TimelineEvent } from '../../../client/api/documents.ts';
import { requestFor } from '../../../client/api/request.ts';
import type { Api } from '../../deployment/api.ts';
import { type LimitOptions, limitOption } from '../../options/limit.ts';
import { parseSince } from '../../options/since.ts';
import { examples } from '../../output/help-text.ts';
import type { Define } from '../../terminal/define.ts';
import { poll } from '../../terminal/poll.ts';
import { timelineLines } from '../../terminal/show-tenant.ts';

export function defineTimeline(define: Define): void {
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
}

/** Newest first. */
async function eventsSince(api: Api, tenantId: string, sinceMs: number, limit: number) {
  const isWanted = ({ at }: TimelineEvent) => Date.parse(at) >= sinceMs;
  const pages = await allPages(
    api,
    requestFor('getTimeline', { tenantId }),
    limit,
    ({ items }) => !items.every(isWanted),
  );
  return pages.flatMap(({ items }) => items.filter(isWanted));
}
