import pMap from 'p-map';
import { allPages } from '../../../client/api/client.ts';
import type { RebuildReport } from '../../../client/api/documents.ts';
import { requestFor } from '../../../client/api/request.ts';
import type { Api } from '../../deployment/api.ts';
import { plural } from '../../output/format.ts';
import { examples, notes } from '../../output/help-text.ts';
import { CliError, exitCodes } from '../../system/errors.ts';
import type { CommonOptions } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';

interface RebuildOptions extends CommonOptions {
  readonly yes?: boolean;
  readonly fromTable?: string;
}

type Result = RebuildReport | (Omit<RebuildReport, 'state'> & { readonly state: 'error' });

/** Each tenant takes three calls to ECS, which allows 20 a second for the whole account. */
const concurrency = 3;

export function defineRebuild(define: Define): void {
  define<RebuildOptions>(
    'rebuild [tenants...]',
    (command) =>
      command
        .description('rebuild tenant records from the backup bucket and running tasks')
        .option('-y, --yes', 'repair the records; without it, only the differences are shown')
        .option(
          '--from-table <name>',
          'first copy missing history from a table restored by DynamoDB point-in-time recovery',
        )
        .addHelpText(
          'after',
          `${examples('rebuild', 'rebuild --yes', 'rebuild acme --yes', 'rebuild --from-table etcd-nanny-restored --yes')}\n` +
            notes(
              'No task is started or stopped. Exit code 1 means that a tenant needs your attention. See docs/guides/rebuild.md.',
            ),
        ),
    async (context, { yes = false, fromTable }, given) => {
      const api = await context.api();
      const named = given as unknown as readonly string[];
      const copied =
        fromTable === undefined
          ? undefined
          : await (await import('../../recover/copy-table.ts')).copyMissingItems(context, api, {
              fromTable,
              dryRun: !yes,
              named,
            });
      const names = named.length > 0 ? named : await allNames(api);
      let done = 0;
      const tenants = await pMap(
        names,
        async (tenantId) => {
          const result = await rebuildOne(api, tenantId, !yes);
          done += 1;
          if (names.length > 20 && done % 20 === 0)
            context.progress(`${done} of ${names.length} tenants checked`);
          return result;
        },
        { concurrency },
      );
      context.print({ tenants, ...(copied !== undefined && { copiedItems: copied }) }, () =>
        lines(tenants, yes, copied),
      );
      const needsPerson = tenants.some(({ state, actions }) => state === 'error' || actions.length > 0);
      return needsPerson ? exitCodes.failed : exitCodes.done;
    },
  );
}

async function allNames(api: Api): Promise<string[]> {
  const [described, recorded] = await Promise.all([
    allPages(api, requestFor('listDescribedTenants')),
    allPages(api, requestFor('listTenants')),
  ]);
  const inTable = recorded.flatMap(({ items, unreadable = [] }) => [...items, ...unreadable]);
  return [
    ...new Set([...described.flatMap(({ items }) => items), ...inTable.map(({ tenantId }) => tenantId)]),
  ].sort();
}

async function rebuildOne(api: Api, tenantId: string, dryRun: boolean): Promise<Result> {
  try {
    return await api.call('rebuildTenant', { tenantId, body: { dryRun } });
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return { tenantId, state: 'error', differences: [], actions: [error.message] };
  }
}

function lines(results: readonly Result[], isApplied: boolean, copied: number | undefined): string[] {
  const shown = results.filter(({ state, actions }) => state !== 'consistent' || actions.length > 0);
  const counts = Object.entries(Object.groupBy(results, ({ state }) => state)).map(
    ([state, all]) => `${all.length} ${state}`,
  );
  const isPending = !isApplied && (results.some(({ state }) => state === 'differs') || (copied ?? 0) > 0);
  return [
    ...shown.flatMap(({ tenantId, state, differences, actions }) => [
      `${tenantId}: ${state}`,
      ...differences.map((difference) => `  ${difference}`),
      ...actions.map((action) => `  To do: ${action}`),
    ]),
    ...(copied === undefined
      ? []
      : [`${plural(copied, 'item')} ${isApplied ? '' : 'would be '}copied from the restored table.`]),
    `${plural(results.length, 'tenant')} checked${counts.length > 0 ? `: ${counts.join(', ')}` : ''}.`,
    ...(isPending ? ['Nothing was changed. To repair the records, repeat the command with --yes.'] : []),
  ];
}
