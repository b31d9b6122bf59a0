import { requestFor } from '../../../../client/api/request.ts';
import { type KeepOptions, keepRequest, withKeeping } from '../../../options/keep.ts';
import { submit, type WaitOptions, withWaiting } from '../../../options/waiting.ts';
import { examples } from '../../../output/help-text.ts';
import { CliError } from '../../../system/errors.ts';
import type { Define } from '../../../terminal/define.ts';

export function defineBackupCreate(define: Define): void {
  define<WaitOptions & KeepOptions>(
    'create <tenant>',
    (command) =>
      withWaiting(withKeeping(command), 'the snapshot is in S3')
        .description('take a full snapshot now')
        .addHelpText(
          'after',
          examples('backup create acme --wait', 'backup create acme --name before-upgrade --keep 1y --wait'),
        ),
    async (context, options, tenantId) =>
      submit(context, options, tenantId, backupRequest(tenantId, options, context.world.now()), {
        doing: 'Backing up',
        done: () => `Tenant "${tenantId}" is backed up`,
      }).catch((error: unknown) => {
        // `nanny backup list` backs up a tenant named "list". If there is none, the user forgot the tenant.
        const isSubcommand = ['create', 'list', 'keep', 'release', 'verify', 'download'].includes(tenantId);
        if (!isSubcommand || !(error instanceof CliError) || error.code !== 'not-found') throw error;
        throw new CliError(
          `There is no tenant "${tenantId}" to back up. Did you mean: nanny backup ${tenantId} <tenant>`,
          { code: error.code },
        );
      }),
  );
}

const backupRequest = (tenantId: string, options: KeepOptions, now: Date) =>
  requestFor('takeBackup', {
    tenantId,
    ...((options.name ?? options.keep) !== undefined && { body: { keep: keepRequest(options, now) } }),
  });
