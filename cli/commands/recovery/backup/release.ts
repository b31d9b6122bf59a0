import { requestFor } from '../../../../client/api/request.ts';
import { disruptiveActions } from '../../../../client/text/disruptive.ts';
import { deletedIdOf, type FromDeletedOptions, withFromDeleted } from '../../../options/from-deleted.ts';
import { expiryText } from '../../../options/keep.ts';
import { examples } from '../../../output/help-text.ts';
import { CliError, exitCodes } from '../../../system/errors.ts';
import { confirm } from '../../../terminal/confirm.ts';
import type { CommonOptions } from '../../../terminal/context.ts';
import type { Define } from '../../../terminal/define.ts';

export function defineBackupRelease(define: Define): void {
  define<CommonOptions & FromDeletedOptions & { yes?: boolean }>(
    'release <tenant> <backup>',
    (command) =>
      withFromDeleted(command)
        .description('stop keeping a snapshot, so that retention may delete it')
        .option('-y, --yes', 'confirm without prompting')
        .addHelpText('after', examples('backup release acme audit --yes')),
    async (context, options, tenantId, backup) => {
      const lifeId = deletedIdOf(options, tenantId);
      if (!(await confirm(context, 'release', `Release "${backup}"?`, options)))
        throw new CliError(`${disruptiveActions.release.effect} To confirm, add --yes.`, {
          code: 'not-confirmed',
          exitCode: exitCodes.wrongUse,
        });
      const answer = await (await context.api()).call(
        lifeId === undefined
          ? requestFor('releaseBackup', { tenantId, backup })
          : requestFor('releaseBackupOfLife', { tenantId, lifeId, backup }),
      );
      context.print(answer, () => [
        `Snapshot ${answer.backup.backupId} is released. Expires: ${expiryText(answer.backup, context.world.now())}`,
      ]);
    },
  );
}
