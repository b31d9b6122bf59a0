import { routes } from '../../lambdas/api-client/generated/routes.ts';
import { differenceOf } from '../../lambdas/features/migration/fingerprint.ts';
import { shortTime } from '../../lambdas/text/spans.ts';
import type { EtcdClient } from '../../node-image/src/etcd/client.ts';
import { EtcdError } from '../../node-image/src/etcd/errors.ts';
import { CliError } from '../errors.ts';
import type { Migrating, Run } from './run.ts';
import type { Source } from './source.ts';
import { stillRunning, withStoppedSource } from './stopped-source.ts';
import { onTenant, type TenantOptions } from './tenant-client.ts';

const watchMs = 200;
const watchTimeoutMs = 2_000;
/** From the last answer of a member that stops until its port is closed. */
const stoppingMs = 15_000;
const leasesAtOnce = 64;

export interface FinishOptions extends TenantOptions {
  readonly fromSnapshot?: string;
  /** Asks whether to go on although the source cannot be checked. @throws CliError if not */
  readonly confirmUnchecked: () => Promise<void>;
}

/** Waits for the source to stop, checks that it took no write, and ends the grace of the leases. */
export async function finish(run: Run, tenant: Migrating, options: FinishOptions) {
  const { context, api, tenantId } = run;
  // Fails now if the tenant cannot be reached, and not after the source has been stopped.
  await onTenant(run, options, (client) => client.status(watchTimeoutMs));
  const source = await checkStopped(run, tenant, options);
  const leases = await onTenant(run, options, endGrace);
  const end = () => api.call(routes.finishMigration({ tenantId, body: { source } }));
  const deadline = context.world.now().getTime() + run.options.timeout * 1_000;
  for (let tries = 0; ; tries += 1) {
    try {
      return { tenant: await end(), source, leases };
    } catch (error) {
      const lacksBackup = error instanceof CliError && error.code === 'not-available';
      if (!lacksBackup || context.world.now().getTime() > deadline) throw error;
      if (tries === 0) context.progress("Waiting for the tenant's first backup.");
      await context.world.sleep(1_000);
    }
  }
}

async function checkStopped(
  run: Run,
  tenant: Migrating,
  options: FinishOptions,
): Promise<'unchanged' | 'unchecked'> {
  const { migration } = tenant;
  const expected = migration.attempt!.expected!;
  if (options.fromSnapshot !== undefined) {
    const change = await withStoppedSource(run.context, migration, options.fromSnapshot, async (stopped) =>
      differenceOf(
        { ...expected, revision: stopped.facts.revision, authRevision: stopped.authRevision },
        expected,
      ),
    );
    if (change !== undefined) await diverged(run, tenant, change);
    return 'unchanged';
  }
  if ((await stillRunning(migration)).length === 0) {
    // A source that was stopped before the cutover has no fence.
    if (migration.attempt!.fence !== null || migration.diverged !== null) await options.confirmUnchecked();
    return 'unchecked';
  }
  const isWatched = await watchUntilStopped(run, tenant, await run.source(migration));
  return isWatched && migration.diverged === null ? 'unchanged' : 'unchecked';
}

/** @returns whether a member answered until the source began to stop */
async function watchUntilStopped(run: Run, tenant: Migrating, source: Source): Promise<boolean> {
  const { context, options } = run;
  const { fence, expected } = tenant.migration.attempt!;
  const begin = context.world.now().getTime();
  let lastLine: string | undefined;
  let answeredAt = 0;
  for (;;) {
    const states = await Promise.all(
      source.reached.map(async ({ member }) => {
        const status = await member.status(watchTimeoutMs).catch(unlessOfEtcd);
        if (status === undefined) return undefined;
        const change = await source.changeSince(expected!, member, watchTimeoutMs).catch(unlessOfEtcd);
        return { change, isFenced: fence !== null && status.errors.some((text) => text.includes('CORRUPT')) };
      }),
    );
    const change = states.find((state) => state?.change !== undefined)?.change;
    if (change !== undefined) await diverged(run, tenant, change, source);
    const running = await stillRunning(tenant.migration);
    if (states.some((state) => state !== undefined)) answeredAt = context.world.now().getTime();
    if (running.length === 0) return context.world.now().getTime() - answeredAt < stoppingMs;
    const line = states.some((state) => state?.isFenced === false)
      ? 'Warning: the source is NOT FENCED, and a client could write to it. It has taken no write so far. Stop it at once.'
      : `The source has taken no write. Stop it now, and keep it from starting again. Still running: ${running.join(', ')}`;
    if (line !== lastLine) context.progress(line);
    lastLine = line;
    const waitedMs = context.world.now().getTime() - begin;
    if (waitedMs > options.timeout * 1_000)
      throw new CliError(
        `The source still runs after ${shortTime(waitedMs)}. Run this again, and stop it meanwhile.`,
        { code: 'timeout' },
      );
    await context.world.sleep(watchMs);
  }
}

/** A member that stops, or that has lost its quorum, fails calls. */
export function unlessOfEtcd(error: unknown): undefined {
  if (error instanceof EtcdError) return undefined;
  throw error;
}

/** Records on the timeline that the source has changed since the cutover. @throws CliError always */
export async function diverged(
  { api, tenantId }: Run,
  { migration }: Migrating,
  change: string,
  source?: Source,
): Promise<never> {
  const problem = `it ${change}`;
  await api.call(routes.finishMigration({ tenantId, body: { source: 'changed', problem } }));
  const list = `${source?.access.etcdctl ?? 'etcdctl'} watch --prefix "" --rev ${migration.attempt!.expected!.revision + 1}`;
  throw new CliError(
    `THE SOURCE HAS TAKEN WRITES SINCE THE CUTOVER, and "${tenantId}" lacks them: ${problem}. Move its remaining clients, and repeat those writes on the tenant. To list changed keys: ${list}. Then stop the source and run: nanny migrate finish ${tenantId} --yes`,
    { code: 'source-diverged' },
  );
}

/**
 * A renewal returns a lease to its own TTL (`lessor.Renew` clears the checkpoint). Leases that their owners have renewed
 * on the tenant are left alone.
 * @returns how many leases still had the grace
 */
async function endGrace(client: EtcdClient): Promise<number> {
  const { leases } = await client.call('leaseList', {});
  let ended = 0;
  const work = async () => {
    for (let lease = leases.pop(); lease !== undefined; lease = leases.pop()) {
      const { ttl, grantedTtl } = await client.call('leaseTimeToLive', lease);
      if (Number(ttl) <= Number(grantedTtl)) continue;
      await client.call('leaseKeepAlive', lease);
      ended += 1;
    }
  };
  await Promise.all(Array.from({ length: leasesAtOnce }, work));
  return ended;
}
