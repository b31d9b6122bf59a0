import { awaitMembers, clientNeeds, prepare } from '../../../migrate/prepare.ts';
import { withSpecOptions } from '../../../options/spec-options.ts';
import { clockTime } from '../../../output/format.ts';
import { examples, notes } from '../../../output/help-text.ts';
import type { CommonOptions } from '../../../terminal/context.ts';
import type { Define } from '../../../terminal/define.ts';
import { beforeCutover, type PrepareFlags, sourceNote, withPrepare, withRun } from './shared.ts';

export function defineMigratePrepare(define: Define): void {
  define<CommonOptions & PrepareFlags>(
    'prepare <tenant>',
    (command) =>
      withSpecOptions(withPrepare(command), 'create')
        .description('check the source, and create a tenant whose members wait for its data')
        .addHelpText('after', examples('migrate prepare acme --endpoints http://10.0.0.1:2379'))
        .addHelpText(
          'after',
          notes('Settings that you leave out are chosen to match the source.', sourceNote),
        ),
    (context, options, tenantId) =>
      withRun(context, tenantId, options, async (run) => {
        await prepare(run, await beforeCutover(run), options);
        const tenant = await awaitMembers(run);
        context.print({ tenant }, () => [
          `"${tenantId}" is prepared. Its members wait until ${clockTime(tenant.migration.membersUntil, context.world.now())}.`,
          ...clientNeeds(tenant),
          `Next: nanny migrate rehearse ${tenantId}`,
        ]);
      }),
  );
}
