import { requestFor } from '../../../../client/api/request.ts';
import { deletedIdOf, type FromDeletedOptions, withFromDeleted } from '../../../options/from-deleted.ts';
import { type KeepOptions, keepRequest, withKeeping } from '../../../options/keep.ts';
import { clockTime } from '../../../output/format.ts';
import { examples, notes } from '../../../output/help-text.ts';
import type { CommonOptions } from '../../../terminal/context.ts';
import type { Define } from '../../../terminal/define.ts';

export function defineBackupKeep(define: Define): void {
  define<CommonOptions & KeepOptions & FromDeletedOptions>(
    'keep <tenant> <backup>',
    (command) =>
      withFromDeleted(withKeeping(command))
        .description('keep an existing snapshot, or keep it for longer')
        .addHelpText(
          'after',
          examples(
            'backup keep acme 01KB2V4M0Q8ZJ6W3N5T7R9XAYC --name audit --keep 1y',
            'backup keep acme audit --keep 2033-12-31',
          ),
        )
        .addHelpText(
          'after',
          notes('A kept snapshot outlives its tenant. To shorten its time, release it first.'),
        ),
    async (context, options, tenantId, backup) => {
      const body = keepRequest(options, context.world.now());
      const lifeId = deletedIdOf(options, tenantId);
      const answer = await (await context.api()).call(
        lifeId === undefined
          ? requestFor('keepBackup', { tenantId, backup, body })
          : requestFor('keepBackupOfLife', { tenantId, lifeId, backup, body }),
      );
      const { backupId, kept } = answer.backup;
      context.print(answer, () => [
        `Snapshot ${backupId} is kept until ${clockTime(kept!.until, context.world.now())}.`,
        `To restore it: nanny restore ${tenantId}${lifeId ? ` --from-deleted ${lifeId}` : ''} --to ${kept!.name ?? backupId} --into <new tenant>`,
      ]);
    },
  );
}
