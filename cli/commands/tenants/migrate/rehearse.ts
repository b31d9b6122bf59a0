import { rehearse } from '../../../migrate/attempt.ts';
import { predicted } from '../../../migrate/cutover.ts';
import { awaitMembers, prepare } from '../../../migrate/prepare.ts';
import { examples, notes } from '../../../output/help-text.ts';
import type { CommonOptions } from '../../../terminal/context.ts';
import type { Define } from '../../../terminal/define.ts';
import { beforeCutover, type PrepareFlags, sourceNote, withPrepare, withRun } from './shared.ts';

export function defineMigrateRehearse(define: Define): void {
  define<CommonOptions & PrepareFlags>(
    'rehearse <tenant>',
    (command) =>
      withPrepare(command)
        .description('copy and verify the source without changing it, and predict the pause')
        .addHelpText('after', examples('migrate rehearse acme'))
        .addHelpText('after', notes(sourceNote)),
    (context, options, tenantId) =>
      withRun(context, tenantId, options, async (run) => {
        const { source } = await prepare(run, await beforeCutover(run), options);
        await awaitMembers(run);
        const tenant = await rehearse(run, source);
        context.print({ tenant }, () => [predicted(tenant), `Next: nanny migrate ${tenantId}`]);
      }),
  );
}
