import { withoutFullStop } from '../../../contracts/lib/full-stop.ts';
import { tenantIdSchema, ulidSchema } from '../../../contracts/spec/names.ts';
import { CannotCheck } from '../../check/cannot-check.ts';
import { examples, notes } from '../../output/help-text.ts';
import type { PurgePreview } from '../../purge/purge.ts';
import { previewLines, purgeLines } from '../../purge/show.ts';
import { CliError, exitCodes, UsageError } from '../../system/errors.ts';
import { interruptionOf } from '../../system/interruption.ts';
import { type ConfirmOptions, confirmByName, withYes } from '../../terminal/confirm.ts';
import type { CommonOptions } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';

interface PurgeOptions extends CommonOptions, ConfirmOptions {
  readonly id?: string;
  readonly dryRun?: boolean;
  readonly copyProfile?: string;
}

const needsAdministrator =
  "It needs an administrator's own AWS credentials. A team's role or a token is not enough.";

export function definePurge(define: Define): void {
  define<PurgeOptions>(
    'purge <deleted-tenant>',
    (command) =>
      withYes(command)
        .description("permanently erase a deleted tenant's backups, CA keys and disks")
        .option('--id <id>', 'the deleted tenant, if the name has had several (see nanny deleted)')
        .option('--dry-run', 'show what would be erased, and what Object Lock protects')
        .option('--copy-profile <profile>', 'AWS profile for a backup copy in another account')
        .addHelpText('after', examples('purge acme --dry-run', 'purge acme', 'purge acme --yes --json'))
        .addHelpText(
          'after',
          notes(
            needsAdministrator,
            'Exit code 1 means that data may be left. You can repeat the command. See docs/guides/backups.md.',
          ),
        ),
    async (context, options, tenantId) => {
      const { id, dryRun = false, copyProfile } = options;
      if (!tenantIdSchema.safeParse(tenantId).success)
        throw new UsageError(
          `"${tenantId}" is not the name of a tenant. List the deleted ones: nanny deleted`,
        );
      if (id !== undefined && !ulidSchema.safeParse(id).success)
        throw new UsageError(`"${id}" is not the ID of a deleted tenant. List the IDs: nanny deleted`);

      // Loaded lazily because they import AWS clients.
      const { openSite } = await import('../../purge/site.ts');
      const { purge } = await import('../../purge/purge.ts');
      const { world, progress } = context;
      const site = await openSite(world, await context.api(), copyProfile).catch((error: unknown) => {
        if (!(error instanceof CannotCheck)) throw error;
        throw new CliError(`A purge is not possible: ${withoutFullStop(error.says)}. ${needsAdministrator}`, {
          cause: error,
        });
      });
      const confirm = async (preview: PurgePreview): Promise<void> => {
        for (const line of previewLines(preview)) progress(line);
        const effect = 'This data is erased permanently. You cannot undo this.';
        if (await confirmByName(context, effect, tenantId, options)) return;
        throw new UsageError(
          `This permanently erases the data of the deleted tenant "${tenantId}". To confirm: nanny purge ${tenantId} --id ${preview.id} --yes`,
        );
      };
      const { now, sleep } = world;
      const interruption = () => interruptionOf(world);
      const report = await purge(
        site,
        { tenantId, id, dryRun },
        { now, sleep, progress, confirm, interruption },
      );
      context.print(report, () => purgeLines(report));
      return report.state === 'incomplete' ? exitCodes.failed : exitCodes.done;
    },
  );
}
