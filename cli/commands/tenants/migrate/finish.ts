import { isCutOver } from '../../../migrate/cutover.ts';
import { finish } from '../../../migrate/finish.ts';
import type { FinishOptions } from '../../../migrate/finishing.ts';
import type { Migrating, Run, RunOptions } from '../../../migrate/run.ts';
import { clockTime, plural } from '../../../output/format.ts';
import { examples, notes } from '../../../output/help-text.ts';
import { CliError } from '../../../system/errors.ts';
import { withYes } from '../../../terminal/confirm.ts';
import type { CommonOptions } from '../../../terminal/context.ts';
import type { Define } from '../../../terminal/define.ts';
import { sourceNote, withFiles, withRun, withSource, withTenantEndpoint } from './shared.ts';

export function defineMigrateFinish(define: Define): void {
  define<CommonOptions & RunOptions & FinishOptions>(
    'finish <tenant>',
    (command) =>
      withFiles(withTenantEndpoint(withYes(withSource(command))))
        .description('watch the source and its leases until you have stopped it, then end their grace')
        .option(
          '--source-stopped',
          'confirm that all members of the source have stopped for good; --yes does not',
        )
        .addHelpText('after', examples('migrate finish acme', 'migrate finish acme --source-stopped'))
        .addHelpText('after', notes(sourceNote)),
    (context, options, tenantId) =>
      withRun(context, tenantId, options, async (run) => {
        const tenant = await run.read();
        const { stage, attempt } = tenant.migration;
        if (stage === 'finished' && attempt?.graceUntil === null && !options.sourceStopped)
          return context.print({ tenant }, () => [
            `The migration of "${tenantId}" is finished: nothing to do.`,
          ]);
        if (!isCutOver(tenant))
          throw new CliError(`"${tenantId}" has not been cut over. First run: nanny migrate ${tenantId}`, {
            code: 'conflict',
          });
        const result = await finish(run, tenant, options);
        context.print(result, () => finishLines(run, tenant, result));
      }),
  );
}

export function finishLines(
  run: Run,
  before: Migrating,
  result: Awaited<ReturnType<typeof finish>>,
): string[] {
  const { oldTenant } = before.migration;
  const stopped =
    oldTenant && !(run.options as FinishOptions).sourceStopped
      ? `"${oldTenant.tenantId}" has no members any more.`
      : 'You have confirmed that the source has stopped.';
  const checked =
    result.source === 'unchanged'
      ? 'It had taken no write when it was last checked.'
      : 'This command has not checked it for writes.';
  return [
    `The migration of "${run.tenantId}" is finished. ${result.sourceStopped ? stopped : 'The source no longer answers, but it may still run.'} ${checked}`,
    result.sourceStopped
      ? `Ended the grace of ${plural(result.leases, 'lease')} that no client had renewed.`
      : graceRunsOn(run, before),
  ];
}

const graceRunsOn = ({ context, tenantId }: Run, { migration }: Migrating): string =>
  `The grace of the leases runs on until ${clockTime(migration.attempt!.graceUntil!, context.world.now())}, and the source must have stopped by then. To end it earlier: nanny migrate finish ${tenantId} --source-stopped`;
