import { describeShortened, shortenedBy } from '../../../contracts/api/backups/shortened.ts';
import { follow, timeoutOption, type WaitOptions } from '../../options/waiting.ts';
import { examples } from '../../output/help-text.ts';
import { UsageError } from '../../system/errors.ts';
import { type ConfirmOptions, confirm, withYes } from '../../terminal/confirm.ts';
import { findTenant, unlessRefused } from '../../terminal/confirm-change.ts';
import type { CommandContext } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';

export function defineDelete(define: Define): void {
  define<WaitOptions & ConfirmOptions & { finalBackup: boolean }>(
    'delete <tenant>',
    (command) =>
      withYes(command)
        .description('delete a tenant, its cluster and its data')
        .option(
          '--no-final-backup',
          'skip the final backup, even if a deletion is waiting for it; the last writes may be lost',
        )
        .option('--wait', 'show progress and wait until the tenant is deleted')
        .addOption(timeoutOption())
        .addHelpText('after', examples('delete acme --yes --wait', 'delete acme --yes --no-final-backup')),
    async (context, options, tenantId) => {
      if (!(await confirm(context, 'delete', `Delete "${tenantId}"?`, options))) {
        throw new UsageError(
          `This deletes "${tenantId}" with all its data. To confirm: nanny delete ${tenantId} --yes`,
        );
      }
      const api = await context.api();
      await warnOfShortening(context, tenantId);
      let { operation } = await api.call('deleteTenant', {
        tenantId,
        ...(options.finalBackup ? {} : { query: { finalBackup: 'false' } }),
      });
      if (options.wait) {
        context.progress(`Deleting "${tenantId}"`);
        operation = await follow(context, api, operation, options);
      }
      context.print({ operation }, () => [
        options.wait ? `Tenant "${tenantId}" is gone.` : `Tenant "${tenantId}" is being deleted.`,
      ]);
    },
  );
}

/** Prints which monthly snapshots expire sooner after the deletion. */
async function warnOfShortening(context: CommandContext, tenantId: string): Promise<void> {
  const api = await context.api();
  const spec = (await findTenant(api, tenantId))?.spec;
  if (!spec?.monthlyBackups) return;
  const list = await unlessRefused(api.call('listBackups', { tenantId }));
  const shortened = shortenedBy(list?.backups ?? [], spec, 'deletion', context.world.now());
  if (shortened.length > 0)
    context.progress(
      `Warning: ${describeShortened(shortened)}. To keep one: nanny backup keep ${tenantId} ${shortened.at(-1)!.backupId} --keep 1y`,
    );
  else if (list === undefined) context.progress(`Warning: backups of "${tenantId}" may expire sooner.`);
}
