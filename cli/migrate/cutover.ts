import { shortTime } from '../../client/text/spans.ts';
import { describeDuration } from '../../contracts/api/values/durations.ts';
import { CliError, UsageError } from '../system/errors.ts';
import { attemptLimitSeconds, awaitService, type CutoverOptions, cutOver, rehearse } from './attempt.ts';
import { awaitMembers, clientNeeds, type PrepareOptions, prepare, requireSameSpec } from './prepare.ts';
import { ofFile, takeRisk } from './risks.ts';
import { settle } from './roll-back.ts';
import type { Migrating, Run } from './run.ts';
import { type StoppedOptions, withStoppedSource } from './stopped-source.ts';
import { requireRoute, type TenantOptions } from './tenant-client.ts';
import { SourceWatch } from './watch.ts';

export interface MigrateOptions extends PrepareOptions, CutoverOptions, StoppedOptions, TenantOptions {
  readonly rehearsal: boolean;
}

const longestGraceSeconds = 7 * 86_400;

export const isCutOver = (tenant: Migrating | undefined): boolean =>
  tenant?.migration.stage === 'committed' || tenant?.migration.stage === 'finished';

/** The tenant, if it exists, after the rollback of an attempt that an earlier run has left open. */
export async function settled(run: Run): Promise<Migrating | undefined> {
  const tenant = await run.find();
  return tenant && settle(run, tenant);
}

export const predicted = ({ migration }: Migrating): string =>
  `The rehearsal predicts that writes will pause for about ${shortTime(migration.rehearsal!.pauseSeconds * 1_000)}.`;

/** Runs the steps that are left until the tenant serves. */
export async function migrate(run: Run, options: MigrateOptions) {
  if (options.maxPause < 1 || options.maxPause > attemptLimitSeconds)
    throw new UsageError('--max-pause must be from 1s to 1h.');
  if (options.leaseGrace <= options.maxPause || options.leaseGrace > longestGraceSeconds)
    throw new UsageError('--lease-grace must be longer than --max-pause, and at most 7d.');
  if (options.walDir && !options.fromSnapshot) throw new UsageError('--wal-dir needs --from-snapshot.');
  const known = await settled(run);
  // Otherwise a mistyped name would report the success of another migration.
  if (run.options.fromTenant !== undefined) await run.oldTenant(known);
  const result = isCutOver(known)
    ? { tenant: await awaitService(run), pauseSeconds: null }
    : await (options.fromSnapshot === undefined
        ? fromRunning(run, known, options)
        : fromStopped(run, options));
  if (result.tenant.migration.stage === 'committed') await checkAfterCommit(run, result.tenant);
  return result;
}

async function checkAfterCommit(run: Run, tenant: Migrating): Promise<void> {
  const { context, tenantId } = run;
  const { attempt, danger } = tenant.migration;
  await run.recordDeparture(tenant, 'moved');
  await SourceWatch.with(run, tenant, async (watch) => {
    const { unproven } = await watch.survey();
    const problem = danger ?? (watch.isUnfenced && 'THE SOURCE IS NOT FENCED, so two clusters accept writes');
    if (problem)
      throw new CliError(
        `"${tenantId}" has taken over, but ${problem}. Stop the source at once, and run: nanny migrate finish ${tenantId}`,
        { code: 'source-unsafe' },
      );
    if (attempt!.fence !== null && unproven.length > 0)
      context.progress(`Warning: it is unknown whether the fence still holds on ${unproven.join(', ')}.`);
  });
}

async function fromRunning(run: Run, known: Migrating | undefined, options: MigrateOptions) {
  const { context, tenantId } = run;
  let { tenant, source, facts } = await prepare(run, known, options, true);
  if (known === undefined) clientNeeds(tenant).forEach(context.progress);
  if (options.rehearsal && tenant.migration.rehearsal === null) {
    await awaitMembers(run);
    tenant = await rehearse(run, source);
  }
  const { rehearsal, oldTenant } = tenant.migration;
  if (options.rehearsal && rehearsal!.pauseSeconds > options.maxPause) {
    const message = `${predicted(tenant)} That is longer than --max-pause. Raise it, or compact the source and rehearse again. The source is unchanged.`;
    throw new CliError(message, { code: 'pause-too-long' });
  }
  tenant = await awaitMembers(run);
  const old = await run.oldTenant(tenant);
  if (old) await requireRoute(run, tenant, options);
  const rollback = `If the copy is not verified within ${describeDuration(options.maxPause)}, the fence is lifted. If this command dies, run it again.`;
  const effects = oldTenant
    ? [
        `The cutover fences "${oldTenant.tenantId}", which then refuses writes for good and is no longer repaired. Reads, watches and lease renewals continue.`,
        rollback,
      ]
    : [
        "The cutover fences the source with etcd's alarm CORRUPT. The source then refuses writes for good, and its /health and /readyz fail, so a liveness probe on them would restart it. Reads, watches and lease renewals continue.",
        `${rollback} If you cannot, and "nanny get ${tenantId}" says that the cutover has failed, this lifts the fence:`,
        `  ${source.liftCommand}`,
      ];
  await run.confirm(
    [...(old ? await old.leftBehind() : []), ...(rehearsal ? [predicted(tenant)] : []), ...effects],
    'Fence the source and cut over?',
  );
  // The answer may have taken long.
  await awaitMembers(run);
  return cutOver(run, { source, facts }, options);
}

async function fromStopped(run: Run, options: MigrateOptions) {
  const tenant = await run.read();
  requireSameSpec(tenant, await run.wantedSpec());
  return withStoppedSource(run, tenant.migration, options, async ({ file, state, gap }) => {
    if (gap) takeRisk(run, 'missing-writes', ...gap, ofFile);
    await awaitMembers(run);
    const effect = `${file.name} ends at revision ${state.revision}. The source no longer answers, which does not show that it has stopped. If it runs, or has run since these files were copied, its later writes are lost.`;
    await run.confirm([effect], 'Have all its members stopped for good, and is this their last state?');
    return cutOver(run, { stopped: { bytes: file.bytes, snapshot: () => file.stream() } }, options);
  });
}
