import type { MigrationDocument } from '../../client/api/documents.ts';
import { messageOf } from '../../contracts/lib/errors.ts';
import { withoutFullStop } from '../../contracts/lib/full-stop.ts';
import { CliError } from '../system/errors.ts';
import { fencesOf, liftFences, probeVoters } from './fence.ts';
import { renewOnSource } from './leases.ts';
import type { Migrating, Run } from './run.ts';

type Attempt = NonNullable<MigrationDocument['attempt']>;

const cancel = ({ api, tenantId }: Run, { number }: Attempt, reason: string, fenceIsLifted = false) =>
  api.call('cancelMigrationAttempt', {
    tenantId,
    attempt: String(number),
    body: { reason: reason.slice(0, 500), fenceIsLifted },
  });

/** What only the run that began an attempt knows about it. */
export interface OwnAttempt {
  /** The commit has been sent. */
  mayBeCommitted: boolean;
  /** The request for the fence has been sent, and has had no answer. */
  isFenceUnanswered: boolean;
}

/** A member that resumes forwards the proposals that it has received meanwhile as soon as it knows the leader. */
const forwardMs = 2_000;

/**
 * Ends an attempt and lifts its fence. If the attempt may have been committed, the API has to confirm first that the
 * tenant does not serve, so that at most one of the two clusters takes writes.
 *
 * @param again the command that continues after a failure
 * @returns false if it is too late, because the tenant has taken over
 * @throws CliError if the source may be fenced, now or later
 */
export async function rollBack(
  run: Run,
  tenant: Migrating,
  reason: string,
  { own, again = `nanny migrate prepare ${run.tenantId}` }: { own?: OwnAttempt; again?: string } = {},
): Promise<boolean> {
  const attempt = tenant.migration.attempt!;
  const mayBeCommitted = own?.mayBeCommitted ?? true;
  try {
    if (mayBeCommitted) await cancel(run, attempt, reason);
  } catch (error) {
    if (error instanceof CliError && error.code === 'not-cancellable') return false;
    throw new CliError(
      `The ${attempt.kind} has stopped (${reason}), and the API does not confirm that "${run.tenantId}" stays out of service: ${messageOf(error)} Do not let the source take writes by hand, but run this command again.`,
      { code: 'cutover-open', cause: error },
    );
  }
  const problem = attempt.fence === null ? undefined : await unfence(run, tenant, own);
  if (problem !== undefined) {
    if (!mayBeCommitted) await cancel(run, attempt, reason).catch(() => undefined);
    throw new CliError(
      `The cutover has ended (${reason}). ${problem} The fence stays on record, and pages, until this succeeds: ${again}`,
      { code: 'source-fenced' },
    );
  }
  await cancel(run, attempt, reason, true).catch((error: unknown) =>
    run.context.progress(
      `Warning: the end of the ${attempt.kind} could not be recorded: ${messageOf(error)}`,
    ),
  );
  return true;
}

/** @returns why the fence has to stay on record */
async function unfence(
  run: Run,
  tenant: Migrating,
  own: OwnAttempt | undefined,
): Promise<string | undefined> {
  const sentence = (error: unknown) => `${withoutFullStop(messageOf(error))}.`;
  // Whatever else lifts the fence does not renew the leases first.
  const mayLiftOtherwise = tenant.clusterId === null || run.options.acceptRisk?.includes('expired-leases');
  const problem = await lift(run, tenant, own).catch(async (error: unknown) => {
    const command = `${(await run.access(tenant).catch(() => undefined))?.etcdctl ?? 'etcdctl'} alarm disarm`;
    const advice = mayLiftOtherwise
      ? `The tenant does not serve, so you may lift the fence with "${command}".`
      : `Lifting it ${tenant.migration.oldTenant ? 'with --accept-risk expired-leases' : 'by hand'} can revoke the leases of clients that had moved.`;
    return `THE SOURCE MAY STILL BE FENCED: ${sentence(error)} ${advice}`;
  });
  if (problem !== undefined && !mayLiftOtherwise) return problem;
  // Also after a failure, because an old tenant that has lost members is repaired only then.
  return run.recordDeparture(tenant, 'released').then(
    () => problem,
    (error: unknown) =>
      problem ??
      `The old tenant is not repaired or backed up until its deployment knows that: ${sentence(error)}`,
  );
}

async function lift(run: Run, tenant: Migrating, own: OwnAttempt | undefined): Promise<string | undefined> {
  const { fence, expected } = tenant.migration.attempt!;
  const source = await run.source(tenant);
  const hasServed = tenant.clusterId !== null;
  const once = () =>
    liftFences(source, fencesOf(tenant), async (member) =>
      hasServed ? renewOnSource(run, source, member) : undefined,
    );
  let { lifted, acceptsWrites } = await once();
  // A request takes effect once at most. The copy follows the fence.
  const isSettled = () => lifted.has(fence!) || expected !== null || own?.isFenceUnanswered === false;
  if (!isSettled()) {
    const { silent } = await probeVoters(run, source);
    await run.context.world.sleep(forwardMs);
    ({ lifted, acceptsWrites } = await once());
    // The request may wait in a member that is stalled, or in a connection of the run that has sent it.
    if (!isSettled() && (own !== undefined || silent.length > 0 || !acceptsWrites)) {
      const where =
        silent.length > 0
          ? ` It may be waiting in ${silent.join(', ')}, which has to answer or be removed.`
          : '';
      return `${acceptsWrites ? 'For now the source serves as before, but the' : 'The'} request for the fence had no answer and may still take effect.${where}`;
    }
  }
  if (!acceptsWrites)
    return `The source still refuses writes, because it has another alarm. See: ${source.access.etcdctl} alarm list.`;
  run.context.progress(
    `${lifted.size > 0 ? 'Lifted the fence' : 'The fence is not raised'}. The source accepts writes again.`,
  );
  return undefined;
}

/** Rolls back what an earlier run has left open. It may have died at any point, or may even still be running. */
export async function settle(run: Run, tenant: Migrating): Promise<Migrating> {
  const { migration } = tenant;
  if (!['rehearsing', 'cutting-over', 'rolling-back'].includes(migration.stage)) return tenant;
  if (migration.stage === 'rolling-back' && tenant.clusterId !== null) {
    const message = `The migration is being aborted. To complete that: nanny migrate abort ${run.tenantId}`;
    throw new CliError(message, { code: 'conflict' });
  }
  run.context.progress(`An earlier ${migration.attempt!.kind} did not end. Rolling it back.`);
  await rollBack(run, tenant, 'it was interrupted');
  return run.read();
}
