import type { Answer, Body } from '../../client/api/request.ts';
import { readinessOf } from '../../client/text/readiness.ts';
import { shortTime } from '../../client/text/spans.ts';
import { describeFingerprint } from '../../contracts/api/migration/fingerprint.ts';
import { reclaimShare } from '../../contracts/api/reclaim-share.ts';
import { ControlPlaneError, messageOf } from '../../contracts/lib/errors.ts';
import { CliError } from '../system/errors.ts';
import { requireNoAlarm, type SourceFacts } from './check.ts';
import { type Copyable, copy } from './copy.ts';
import { fencesOf, mayStillApply, raiseFence, whyFenceCannotHold, whyNotFenced } from './fence.ts';
import { type OwnAttempt, rollBack } from './roll-back.ts';
import { type Migrating, type Run, within } from './run.ts';
import type { Source } from './source.ts';
import { refuseRunning } from './stopped-source.ts';

/** The longest limit of an attempt. */
export const attemptLimitSeconds = 3_600;

export interface CutoverOptions {
  readonly maxPause: number;
  readonly leaseGrace: number;
}

type Begun = Answer<'MigrationAttempt'> & { readonly tenant: Migrating };

const begin = async ({ api, tenantId }: Run, body: Body<'MigrationAttemptRequest'>) =>
  (await api.call('beginMigrationAttempt', { tenantId, body })) as Begun;

/** Rewriting a snapshot takes about as long as copying free pages that are half the size of its data. */
const mostFreeShare = 0.5;

/** @param isFenced the revision stands still, so the source can compute its hash during the copy */
async function liveCopyOf({ main }: Source, { spec }: Migrating, isFenced: boolean): Promise<Copyable> {
  const { dbSize, dbSizeInUse, revision } = await main.status();
  const isDense = dbSize - dbSizeInUse <= Math.max(mostFreeShare * dbSizeInUse, 2 ** 20);
  const fits = dbSize < reclaimShare * spec.quotaMiB * 2 ** 20;
  const early = isFenced ? main.hashAt(revision) : undefined;
  // It is awaited by the copy, unless an earlier error ends that.
  early?.catch(() => undefined);
  return {
    bytes: dbSize,
    leases: isDense && fits ? (await main.call('leaseList', {})).leases.length : undefined,
    snapshot: () => main.snapshot(),
    hashAt: (at) => (at === revision && early) || main.hashAt(at),
  };
}

/** Copies the source into the waiting members, and returns when the control plane has verified all of them. */
async function copyAndVerify(
  run: Run,
  { tenant, upload }: Begun,
  from: Copyable,
  graceSeconds: number,
  signal: AbortSignal,
) {
  const { context, api, tenantId } = run;
  const { number } = tenant.migration.attempt!;
  const body = await copy(run, from, { id: tenant.id, upload, graceSeconds, signal });
  signal.throwIfAborted();
  await api.call('restoreMigrationCopy', { tenantId, attempt: String(number), body });
  context.progress('Uploaded the copy. The members are starting from it.');
  const verified = await run.until(
    'the verification',
    ({ migration: { attempt } }) => {
      if (attempt?.number !== number) throw new CliError('another run has taken over');
      if (attempt.state === 'failed') throw new CliError(attempt.problem!);
      return attempt.state === 'verified';
    },
    signal,
  );
  context.progress(
    `Verified: every member has the ${from.hashAt ? 'source' : 'file'}'s ${describeFingerprint(body.expected)}.`,
  );
  return { verified, expected: body.expected };
}

/** Runs the whole copy without a fence. Its members are replaced afterwards. */
export async function rehearse(run: Run, source: Source): Promise<Migrating> {
  run.context.progress('Rehearsing. The source is only read.');
  const begun = await begin(run, { kind: 'rehearsal', limitSeconds: attemptLimitSeconds });
  const signal = AbortSignal.timeout(attemptLimitSeconds * 1_000);
  try {
    await source.databaseHash();
    return (
      await copyAndVerify(
        run,
        begun,
        await liveCopyOf(source, begun.tenant, false),
        attemptLimitSeconds,
        signal,
      )
    ).verified;
  } catch (error) {
    await rollBack(run, begun.tenant, reasonOf(error), {
      own: { mayBeCommitted: false, isFenceUnanswered: false },
    });
    throw failure(error, `The rehearsal has failed: ${reasonOf(error)}. The source is unchanged.`);
  }
}

/**
 * Fences a running source, copies it, and commits the copy if the source is still as it was. Any failure before the
 * commit lifts the fence.
 * @param from the running source, or the data of a stopped one
 * @returns the tenant once it serves, and for how long neither cluster took writes
 */
export async function cutOver(
  run: Run,
  from: { readonly source: Source; readonly facts: SourceFacts } | { readonly stopped: Copyable },
  { maxPause, leaseGrace }: CutoverOptions,
): Promise<{ tenant: Migrating; pauseSeconds: number }> {
  const { context, api, tenantId } = run;
  const source = 'source' in from ? from.source : undefined;
  if (source) await requireNoAlarm(source);
  const stop = new AbortController();
  const interrupted = new AbortController();
  void context.world.interrupted().then(() => {
    for (const each of [stop, interrupted])
      each.abort(new CliError('it was interrupted', { code: 'interrupted' }));
  });
  const begun = await begin(run, { kind: 'cutover', limitSeconds: maxPause, sourceIsStopped: !source });
  const { number } = begun.tenant.migration.attempt!;
  let startedAt = context.world.now().getTime();
  const timer = setTimeout(
    () => stop.abort(new CliError(`--max-pause (${maxPause} s) has passed`)),
    maxPause * 1_000,
  );

  const verify = async () => {
    if ('stopped' in from) {
      await copyAndVerify(run, begun, from.stopped, leaseGrace, stop.signal);
      return refuseRunning(begun.tenant.migration);
    }
    const problem = await whyNotCopied(run, begun, from, leaseGrace, stop.signal);
    if (problem !== undefined) throw new CliError(problem);
  };
  const own: OwnAttempt = { mayBeCommitted: false, isFenceUnanswered: false };
  try {
    await holdOldTenant(run, begun.tenant);
    stop.signal.throwIfAborted();
    startedAt = context.world.now().getTime();
    // Awaited in any case, so that the rollback knows whether it has had an answer.
    if (source)
      await raiseFence(source, begun.tenant.migration.attempt!.fence!).catch((error: unknown) => {
        own.isFenceUnanswered = mayStillApply(error);
        throw error;
      });
    await within(stop.signal, verify());
    own.mayBeCommitted = true;
    await api.call('commitMigration', { tenantId, attempt: String(number) });
  } catch (error) {
    stop.abort();
    if (await rollBack(run, begun.tenant, reasonOf(error), { own })) {
      const state = source
        ? 'The source serves as before.'
        : 'The tenant does not serve, so you can start the source again.';
      throw failure(error, `The cutover has failed and was rolled back: ${reasonOf(error)}. ${state}`);
    }
  } finally {
    clearTimeout(timer);
  }
  context.progress('Committed. Adding the DNS records.');
  const tenant = await awaitService(run, interrupted.signal);
  return { tenant, pauseSeconds: (context.world.now().getTime() - startedAt) / 1_000 };
}

/** A held tenant issues and revokes no certificates, so its lists are final when they are copied. */
async function holdOldTenant(run: Run, tenant: Migrating): Promise<void> {
  const old = await run.oldTenant(tenant);
  if (old === undefined) return;
  await old.requireMovable(tenant.migration.oldTenant!.generation, run.tenantId);
  await run.recordDeparture(tenant, 'held');
  await run.api.call('putArrival', { tenantId: run.tenantId, body: await old.exported() });
}

/** Copies a source whose fence has been raised. @returns why the copy must not serve */
async function whyNotCopied(
  run: Run,
  begun: Begun,
  { source, facts }: { readonly source: Source; readonly facts: SourceFacts },
  leaseGrace: number,
  signal: AbortSignal,
): Promise<string | undefined> {
  const fence = begun.tenant.migration.attempt!.fence!;
  const unproven = await whyNotFenced(run, source, fence);
  if (unproven !== undefined) return unproven;
  run.context.progress('Fenced the source. It accepts no writes.');
  const other = (await source.alarms()).find(
    ({ alarm, memberId }) => alarm === 'CORRUPT' && !fencesOf(begun.tenant).includes(memberId),
  );
  if (other) return `the source has another alarm CORRUPT, for member ${other.memberId}`;
  const before = await source.databaseHash();
  const { expected } = await copyAndVerify(
    run,
    begun,
    await liveCopyOf(source, begun.tenant, true),
    leaseGrace,
    signal,
  );
  const isSame = (await source.databaseHash()) === before;
  // The state is compared after the fence is proven, so that no write can come in between.
  const problem = (await whyFenceCannotHold(source, facts)) ?? (await whyNotFenced(run, source, fence));
  if (problem !== undefined) return problem;
  const difference = await source.differenceFrom(expected);
  if (difference !== undefined) return `the source ${difference}`;
  return isSame ? undefined : 'the database of the source has changed, for example by a new password';
}

/** After the commit, the control plane goes on without the CLI. */
export async function awaitService(run: Run, interrupted?: AbortSignal): Promise<Migrating> {
  const { tenantId, options } = run;
  const signal = AbortSignal.any([
    AbortSignal.timeout(options.timeout * 1_000),
    ...(interrupted ? [interrupted] : []),
  ]);
  const isOver = (tenant: Migrating) =>
    tenant.migration.attempt?.state !== 'committed' || tenant.operation?.kind !== 'create';
  const tenant = await run.until('the tenant', isOver, signal).catch((error: unknown) => {
    if (!signal.aborted) throw error;
    const when = interrupted?.aborted ? 'yet' : `after ${shortTime(options.timeout * 1_000)}`;
    throw new CliError(
      `The cutover is committed, but "${tenantId}" does not serve ${when}. To keep waiting: nanny migrate ${tenantId}. To go back: nanny migrate abort ${tenantId}`,
      { code: 'timeout' },
    );
  });
  const { attempt } = tenant.migration;
  if (attempt?.state !== 'committed')
    throw new CliError(`Another run has cancelled the cutover: ${attempt?.problem}.`, { code: 'conflict' });
  const { status, message } = readinessOf(tenant);
  if (status === 'True') return tenant;
  throw new CliError(
    `"${tenantId}" has taken over from the source, but clients cannot use it. ${message} See: nanny get ${tenantId}`,
    {
      code: 'operation-failed',
    },
  );
}

const reasonOf = (error: unknown): string =>
  messageOf(error)
    .replaceAll(/\s+/g, ' ')
    .replace(/[. ]+$/, '');

/** A bug keeps its stack trace. */
const failure = (cause: unknown, message: string): unknown =>
  cause instanceof CliError || cause instanceof ControlPlaneError || cause instanceof DOMException
    ? new CliError(message, { code: 'rolled-back', cause })
    : cause;
