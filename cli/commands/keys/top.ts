import { Option } from 'commander';
import { type TopOrder, topOrders } from '../../../client/text/data/documents.ts';
import { fetchSlowRequests, slowRequestLines } from '../../data/slow-requests.ts';
import { tenantIfReadable } from '../../deployment/cell-endpoint.ts';
import { dataContextOf, limitOption, notEmpty } from '../../options/data.ts';
import { type DataOptions, keyNote, withSelection } from '../../options/selection.ts';
import { durationOption } from '../../options/values.ts';
import { examples, notes } from '../../output/help-text.ts';
import type { Define } from '../../terminal/define.ts';

const proxiedClients =
  "For requests through the cell's endpoint, CLIENT is the address of a proxy, which many clients share.";

// Each command loads its code when it runs, because other commands need none of it.
export function defineTop(define: Define): void {
  define<DataOptions & { period: number; sort: TopOrder; separator?: string }>(
    'top <tenant>',
    (command) =>
      withSelection(command)
        .description('show which keys fill a tenant, who writes, and which requests are slow')
        .addOption(durationOption('--period <time>', 'the period for rates, growth and slow requests', '5m'))
        .addOption(new Option('--sort <column>', 'order of the groups').choices(topOrders).default('size'))
        .option(
          '--separator <text>',
          'group the keys at this text (default: / or :, else | # or .)',
          notEmpty,
        )
        .addOption(limitOption('rows in each table', 10))
        .addHelpText(
          'after',
          `${examples('top acme', 'top acme --prefix /registry/pods/ --sort writes', 'top acme --namespace shop --period 1h')}\n` +
            notes(
              'The command reads the backups and the logs, not the members. See docs/guides/top.md.',
              keyNote,
            ),
        ),
    async (context, options, tenantId) => {
      const { top } = await import('../../data/top.ts');
      const data = await dataContextOf(context);
      const { period, prefix, limit } = options;
      const since = new Date(Math.max(0, context.world.now().getTime() - period * 1_000));
      // The keys are worth showing even if the logs cannot be read.
      const searching = fetchSlowRequests(data.api, tenantId, { since, prefix, limit }).catch(
        (error: Error) => error,
      );
      const keys = await top(data, tenantId, { ...options, periodSeconds: period });
      const slow = await searching;
      const document =
        slow instanceof Error
          ? {
              ...keys,
              warnings: [...keys.warnings, `Slow requests could not be read: ${slow.message}`],
              slowRequests: null,
            }
          : { ...keys, slowRequests: slow };
      const hasClients = (document.slowRequests?.groups.length ?? 0) > 0;
      const hasEndpoint = hasClients && (await tenantIfReadable(data.api, tenantId))?.cellEndpoint;
      const { topLines } = await import('../../terminal/show-data.ts');
      const now = context.world.now();
      context.print(document, () => [
        ...topLines(document, now),
        ...(document.slowRequests ? ['', ...slowRequestLines(document.slowRequests, now)] : []),
        ...(hasEndpoint ? [proxiedClients] : []),
      ]);
    },
  );
}
