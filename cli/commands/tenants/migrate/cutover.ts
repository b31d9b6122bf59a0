import { shortTime } from '../../../../client/text/spans.ts';
import { describeFingerprint } from '../../../../contracts/api/migration/fingerprint.ts';
import { type MigrateOptions, migrate } from '../../../migrate/cutover.ts';
import { finish } from '../../../migrate/finish.ts';
import { switchOf } from '../../../migrate/prepare.ts';
import type { Run, RunOptions } from '../../../migrate/run.ts';
import type { TenantOptions } from '../../../migrate/tenant-client.ts';
import { withSpecOptions } from '../../../options/spec-options.ts';
import { durationOption, timeout } from '../../../options/values.ts';
import { clockTime } from '../../../output/format.ts';
import { examples, notes } from '../../../output/help-text.ts';
import { withYes } from '../../../terminal/confirm.ts';
import type { CommonOptions } from '../../../terminal/context.ts';
import type { Define } from '../../../terminal/define.ts';
import { finishLines } from './finish.ts';
import { sourceNote, withFiles, withPrepare, withRun, withTenantEndpoint } from './shared.ts';

type CutoverFlags = RunOptions & MigrateOptions & TenantOptions & { readonly finish?: boolean };

export function defineMigrateCutover(define: Define): void {
  define<CommonOptions & CutoverFlags>(
    'cutover <tenant>',
    (command) =>
      withSpecOptions(withTenantEndpoint(withFiles(withYes(withPrepare(command)))), 'create')
        .description(
          'fence and copy the source, and let the tenant serve; prepares and rehearses first if needed',
        )
        .addOption(
          durationOption(
            '--max-pause <time>',
            'roll back unless the copy is verified by then',
            '5m',
            timeout,
          ),
        )
        .addOption(
          durationOption(
            '--lease-grace <time>',
            'time for the owners of leases to move to the tenant',
            '1h',
            timeout,
          ),
        )
        .option('--no-rehearsal', 'cut over even if there was no rehearsal, or if it took too long')
        .option('--finish', 'go on with "nanny migrate finish" as soon as the tenant serves')
        .addHelpText(
          'after',
          examples(
            'migrate acme --endpoints http://10.0.0.1:2379',
            'migrate k8s --endpoints https://10.0.0.1:2379 --cacert ca.crt --cert client.crt --key client.key --max-pause 1m',
            'migrate k8s --from-snapshot /var/lib/etcd',
            'migrate acme-2 --from-tenant acme --cell c2 --finish',
          ),
        )
        .addHelpText('after', notes('If the command is interrupted, run it again.', sourceNote)),
    (context, options, tenantId) =>
      withRun(context, tenantId, options, async (run) => {
        const result = await migrate(run, options);
        if (!options.finish || result.tenant.migration.stage === 'finished')
          return context.print(result, () => cutoverLines(run, result));
        cutoverLines(run, result, true).forEach(context.progress);
        // On a terminal, the cutover from files has just asked whether the source has stopped.
        const { fromSnapshot, ...rest } = options;
        const ended = await finish(run, result.tenant, {
          ...rest,
          sourceStopped: fromSnapshot !== undefined && result.pauseSeconds !== null && !options.yes,
        });
        context.print({ ...result, ...ended }, () => finishLines(run, result.tenant, ended));
      }),
  );
}

/** @param willFinish this command goes on with `finish` */
export function cutoverLines(
  run: Run,
  { tenant, pauseSeconds }: Awaited<ReturnType<typeof migrate>>,
  willFinish = false,
): string[] {
  const { context, tenantId } = run;
  const { stage, attempt, oldTenant } = tenant.migration;
  const { expected, fence, graceUntil } = attempt!;
  const lines = [
    `"${tenantId}" has taken over at ${tenant.dnsEndpoint}, from the source's ${describeFingerprint(expected!)}.`,
    ...(pauseSeconds === null ? [] : [`The cutover took ${shortTime(pauseSeconds * 1_000)}.`]),
  ];
  if (stage === 'finished') return [...lines, 'The migration is finished.'];
  lines.push(
    `Clients cannot write until they reach it${oldTenant ? `: ${switchOf(tenant)}` : ''}. Finish the migration before ${clockTime(graceUntil!, context.world.now())}, when the grace of the leases ends.`,
  );
  if (willFinish) return lines;
  if (expected!.leases.count > 0)
    lines.push('Until "finish" runs, a restarted client stays locked out of the locks that it held.');
  const command = `nanny migrate finish ${tenantId}`;
  if (oldTenant) return [...lines, `Then stop the old members, so that their clients reconnect: ${command}`];
  return [
    ...lines,
    fence === null ? `Next: ${command} --source-stopped` : `Now, before you stop the source, run: ${command}`,
  ];
}
