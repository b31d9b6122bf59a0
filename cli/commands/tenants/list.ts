import { labelsOf } from '../../../contracts/api/team-labels.ts';
import { type Labels, labelsText } from '../../../contracts/spec/labels.ts';
import { exportHelp, printExport } from '../../apply/export.ts';
import { listTenants } from '../../deployment/list-tenants.ts';
import { listedTeam } from '../../deployment/team.ts';
import { hasLabels, label } from '../../options/labels.ts';
import { plural } from '../../output/format.ts';
import { examples } from '../../output/help-text.ts';
import type { CommonOptions } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';
import { tenantTable } from '../../terminal/show-tenant.ts';

export function defineList(define: Define): void {
  define<CommonOptions & { label?: Labels; export?: boolean }>(
    'list',
    (command) =>
      command
        .description('list all tenants')
        .option('--label <key=value>', 'only tenants with this label (repeatable)', label)
        .option('--export', exportHelp)
        .addHelpText(
          'after',
          examples('list', 'list --label team=payments', 'list --json', 'list --export > tenants.yaml'),
        ),
    async (context, { label: wanted, export: isExport }) => {
      const api = await context.api();
      const { items: all, unreadable } = await listTenants(api);
      const items = all.filter(({ team, spec }) => hasLabels(labelsOf(team, spec.labels), wanted));
      for (const { tenantId, problem } of unreadable)
        context.progress(`"${tenantId}" is unreadable. ${problem}`);
      if (isExport) return printExport(context, items);
      const prefix = all.length === 0 ? ((await listedTeam(api))?.prefix ?? '') : '';
      context.print({ items, ...(unreadable.length > 0 && { unreadable }) }, () => {
        if (items.length + unreadable.length > 0) {
          return tenantTable(items, context.world.now(), context.wide, unreadable);
        }
        return all.length === 0
          ? [`No tenants yet. Create one: nanny create ${prefix}acme --members 3 --wait`]
          : [`None of ${plural(all.length, 'tenant')} has the label ${labelsText(wanted ?? {})}.`];
      });
    },
  );
}
