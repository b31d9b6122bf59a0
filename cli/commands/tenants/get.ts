import { isDeepStrictEqual } from 'node:util';
import { Option } from 'commander';
import type { TenantDocument } from '../../../client/api/documents.ts';
import { refusedClientsWithKeys } from '../../../client/text/refused-clients.ts';
import { exportHelp, printExport } from '../../apply/export.ts';
import { examples } from '../../output/help-text.ts';
import type { CommonOptions } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';
import { poll } from '../../terminal/poll.ts';
import { tenantLines } from '../../terminal/show-tenant.ts';

export function defineGet(define: Define): void {
  define<CommonOptions & { watch?: boolean; export?: boolean }>(
    'get <tenant>',
    (command) =>
      command
        .description('show the members, health and conditions of a tenant')
        .option('--watch', 'print again on every change, until Ctrl-C')
        .addOption(new Option('--export', exportHelp).conflicts('watch'))
        .addHelpText('after', examples('get acme', 'get acme --watch', 'get acme --json')),
    async (context, { watch, export: isExport }, tenantId) => {
      const api = await context.api();
      const read = () => api.call('getTenant', { tenantId });
      if (isExport) return printExport(context, [await read()]);
      let [refused, detailed]: TenantDocument['refusedClients'][] = [];
      // The keys come from the members' logs, which are too expensive to read on every poll.
      const readWithKeys = async (): Promise<TenantDocument> => {
        const tenant = await read();
        if (!isDeepStrictEqual(tenant.refusedClients, refused))
          detailed = await refusedClientsWithKeys(api, tenant);
        refused = tenant.refusedClients;
        return refused && detailed ? { ...tenant, refusedClients: detailed } : tenant;
      };
      let last = '';
      const show = (tenant: TenantDocument): void => {
        // Every reconcile updates `seenAt`, which by itself is not worth printing.
        const now = JSON.stringify(tenant, (name, value) => (name === 'seenAt' ? undefined : value));
        if (now === last) return;
        if (last !== '' && !context.json) context.world.output.out('');
        last = now;
        context.print(tenant, () => tenantLines(tenant, context.world.now()));
      };
      show(await readWithKeys());
      if (watch) await poll(context, readWithKeys, show);
    },
  );
}
