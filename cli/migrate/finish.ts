import type { Input } from '../../client/api/request.ts';
import { differenceOf } from '../../contracts/api/migration/fingerprint.ts';
import { CliError } from '../system/errors.ts';
import { awaitSourceStop } from './await-source-stop.ts';
import type { FinishOptions } from './finishing.ts';
import { endGrace, LeaseFollower } from './leases.ts';
import type { Migrating, Run } from './run.ts';
import { stopOldTenant } from './stop-old-tenant.ts';
import { type StoppedOptions, withStoppedSource } from './stopped-source.ts';
import { onTenant } from './tenant-client.ts';
import { diverged } from './watch.ts';

/**
 * Ends a migration after its cutover. It waits for the source to stop, ends the grace of the leases if that stop is confirmed, and
 * records the result. Meanwhile it checks that the source takes no write.
 */
export async function finish(run: Run, tenant: Migrating, options: FinishOptions) {
  const { context } = run;
  const { migration } = tenant;
  // Fails now if the tenant cannot be reached, and not after the source has been stopped.
  await onTenant(run, options, (client) => client.call('range', { key: Buffer.from([0]), countOnly: true }));
  const follower = new LeaseFollower(context.world, migration.attempt!.startedAt);
  const isSameOnDisk = options.fromSnapshot !== undefined && (await isUnchangedOnDisk(run, tenant, options));

  const finishing = { run, tenant, options, follower };
  const { isStopped, isChecked } = await (migration.oldTenant
    ? stopOldTenant(finishing)
    : awaitSourceStop(finishing));
  const endedNow = isStopped ? await onTenant(run, options, (client) => endGrace(context, client)) : 0;

  const source = (isChecked || isSameOnDisk) && migration.diverged === null ? 'unchanged' : 'unchecked';
  // A control plane that sends no `unfenced` does not know `graceRunsOn` either.
  const grace = migration.unfenced !== undefined && { graceRunsOn: !isStopped };
  return {
    tenant: await recordEnd(run, { source, ...grace }),
    source,
    leases: follower.ended + endedNow,
    sourceStopped: isStopped,
  };
}

/** The API refuses this until the tenant has a backup of its own. */
async function recordEnd({ context, api, tenantId, options }: Run, body: Input<'finishMigration'>['body']) {
  const deadline = context.world.now().getTime() + options.timeout * 1_000;
  for (let tries = 0; ; tries += 1) {
    try {
      return await api.call('finishMigration', { tenantId, body });
    } catch (error) {
      const lacksBackup = error instanceof CliError && error.code === 'not-available';
      if (!lacksBackup || context.world.now().getTime() > deadline) throw error;
      if (tries === 0) context.progress("Waiting for the tenant's first backup. It serves meanwhile.");
      await context.world.sleep(1_000);
    }
  }
}

/** @throws CliError if the files show a write */
const isUnchangedOnDisk = (run: Run, tenant: Migrating, options: StoppedOptions): Promise<boolean> =>
  withStoppedSource(run, tenant.migration, options, async ({ state: { revision, authRevision }, gap }) => {
    const expected = tenant.migration.attempt!.expected!;
    const change = differenceOf({ ...expected, revision, authRevision }, expected);
    if (change !== undefined) await diverged(run, tenant, change);
    if (gap) run.context.progress(`Warning: ${gap[0]}`);
    return gap === undefined;
  });
