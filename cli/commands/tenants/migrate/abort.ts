import { abort, releaseOldTenant } from '../../../migrate/abort.ts';
import type { RunOptions } from '../../../migrate/run.ts';
import type { TenantOptions } from '../../../migrate/tenant-client.ts';
import { follow } from '../../../options/waiting.ts';
import { examples, notes } from '../../../output/help-text.ts';
import { CliError } from '../../../system/errors.ts';
import { withYes } from '../../../terminal/confirm.ts';
import type { CommonOptions } from '../../../terminal/context.ts';
import type { Define } from '../../../terminal/define.ts';
import { sourceNote, withRun, withSource, withTenantEndpoint } from './shared.ts';

export function defineMigrateAbort(define: Define): void {
  define<CommonOptions & RunOptions & TenantOptions>(
    'abort <tenant>',
    (command) =>
      withTenantEndpoint(withYes(withSource(command)))
        .description('lift the fence and delete the tenant, unless it has taken a write')
        .addHelpText('after', examples('migrate abort acme --yes'))
        .addHelpText('after', notes(sourceNote)),
    (context, options, tenantId) =>
      withRun(context, tenantId, options, async (run) => {
        if ((await run.find()) === undefined && (await releaseOldTenant(run)))
          return context.print({ operation: null }, () => [
            `The move is aborted. A repair of "${options.fromTenant}" lifts its fence, after which it is ready again.`,
          ]);
        const tenant = await run.read();
        if (tenant.spec.deletionProtection) {
          const message = `An abort deletes "${tenantId}". Turn off its protection first: nanny update ${tenantId} --no-deletion-protection`;
          throw new CliError(message, { code: 'deletion-protected' });
        }
        const effect = `This lifts the fence of the source, if there is one, and deletes "${tenantId}" with its CA.`;
        await run.confirm([effect], 'Abort the migration?');
        const deletion = await abort(run, tenant, options);
        context.progress(`Deleting "${tenantId}"`);
        const operation = await follow(context, run.api, deletion, options);
        context.print({ operation }, () => [
          `The migration is aborted, and "${tenantId}" is gone.${tenant.migration.attempt?.fence ? ' Clients can use the source.' : ''}`,
        ]);
      }),
  );
}
