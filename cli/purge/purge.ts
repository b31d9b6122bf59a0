import { isKeptAt } from '../../contracts/api/backups/kept-at.ts';
import type { PurgeTarget } from '../../lambdas/without-api/purge.ts';
import { CliError } from '../system/errors.ts';
import { findTarget } from './find-target.ts';
import { type Contents, type DataStore, describeFailure } from './place.ts';
import { placesOf } from './places.ts';
import type { Site } from './site.ts';

export interface PurgeContext {
  now(): Date;
  sleep(ms: number): Promise<void>;
  progress(line: string): void;
  /** Returns only if the purge may begin. */
  confirm(preview: PurgeReport): Promise<void>;
}

export interface PlaceReport extends Pick<DataStore, 'kind' | 'name'> {
  /** Before the purge. Null if the place could not be listed. */
  readonly found: number | null;
  readonly bytes?: number;
  /** In the last listing. Null if the place could not be listed. */
  readonly left: number | null;
  readonly lockedUntil?: string;
  readonly problem?: string;
}

export interface PurgeReport {
  readonly tenantId: string;
  readonly id: string;
  readonly deletedAt: string;
  /** `erased`: the last listing of every place has shown nothing of the tenant. */
  readonly state: 'planned' | 'erased' | 'incomplete';
  readonly keptSnapshots: readonly { readonly name: string; readonly until: string }[];
  readonly places: readonly PlaceReport[];
  readonly notes: readonly string[];
}

/** Longer than the timeout of the API's function, which is 15 seconds (lib/control-plane-stack.ts). */
const requestsEndMs = 20_000;

/** EC2's listings lag behind, and the backup function writes the descriptor once more after a deletion. */
const attempts = 3;
const pauseMs = 2_000;

/** Erases the data of one deleted tenant. It can be repeated after any interruption. @throws CliError */
export async function purge(
  site: Site,
  request: { readonly tenantId: string; readonly id?: string | undefined; readonly dryRun: boolean },
  context: PurgeContext,
): Promise<PurgeReport> {
  const first = await orNothingErased(findTarget(site, request, context.now()));
  const found = await Promise.all(placesOf(site, first, context).map(observe));
  const preview = reportOf(first, 'planned', found, found, context.now());
  if (request.dryRun) return preview;
  await context.confirm(preview);

  const purgedAt = first.tombstone.purgedAt ?? context.now().toISOString();
  const target = await orNothingErased(closeToRestores(site, first, purgedAt, context));
  const left: Observed[] = [];
  for (const place of placesOf(site, target, context)) left.push(await empty(place, purgedAt, context));
  const isErased = left.every(({ contents }) => contents?.count === 0 && contents.problem === undefined);
  // The mark always follows the last observation, which may have found a late replica.
  const erasedAt = isErased ? (target.tombstone.erasedAt ?? context.now().toISOString()) : undefined;
  await site.store.markTombstone(target.tombstone, 'erasedAt', erasedAt).catch((error: unknown) => {
    context.progress(`The result was not recorded for "nanny deleted": ${describeFailure(error)}`);
  });
  return reportOf(first, isErased ? 'erased' : 'incomplete', found, left, context.now());
}

/**
 * Marks the tombstone, after which the API refuses to restore the tenant. A request that was in flight may still have
 * started a restore, so everything is checked again. If that check fails, the mark is taken back.
 */
async function closeToRestores(
  site: Site,
  { id, tombstone, backups }: PurgeTarget,
  purgedAt: string,
  context: PurgeContext,
): Promise<PurgeTarget> {
  await site.store.markTombstone(tombstone, 'purgedAt', purgedAt);
  try {
    if (backups.length > 0) {
      context.progress(`Waiting ${requestsEndMs / 1000} seconds for restore requests that may be in flight`);
      await context.sleep(requestsEndMs);
    }
    return await findTarget(site, { tenantId: tombstone.tenantId, id }, context.now());
  } catch (error) {
    await site.store.markTombstone(tombstone, 'purgedAt', tombstone.purgedAt);
    throw error;
  }
}

async function orNothingErased<T>(work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof CliError && error.code === 'conflict') throw error;
    throw new CliError(`Nothing was erased: ${describeFailure(error)}`, { cause: error });
  }
}

interface Observed {
  readonly place: DataStore;
  /** Absent if the place could not be listed. */
  readonly contents?: Contents;
  readonly failure?: string | undefined;
}

const observe = (place: DataStore): Promise<Observed> =>
  place.inspect().then(
    (contents) => ({ place, contents }),
    (error: unknown) => ({ place, failure: describeFailure(error) }),
  );

async function empty(place: DataStore, purgedAt: string, context: PurgeContext): Promise<Observed> {
  context.progress(`Erasing: ${place.kind} ${place.name}`);
  for (let attempt = 1; ; attempt += 1) {
    const refusal = await place.erase(purgedAt).catch(describeFailure);
    const observed = await observe(place);
    if (observed.contents === undefined || observed.contents.count === 0) return observed;
    if (refusal !== undefined || attempt === attempts) return { ...observed, failure: refusal };
    await context.sleep(pauseMs);
  }
}

function reportOf(
  { id, tombstone: { tenantId, deletedAt }, backups }: PurgeTarget,
  state: PurgeReport['state'],
  found: readonly Observed[],
  left: readonly Observed[],
  now: Date,
): PurgeReport {
  const keptSnapshots = backups
    .filter((backup) => isKeptAt(backup, now))
    .map(({ backupId, kept }) => ({ name: kept!.name ?? backupId, until: kept!.until }));
  const places = left.map((observed, index) => placeReport(found[index]!.contents, observed));
  const notes = [...new Set([...found, ...left].flatMap(({ contents }) => contents?.note ?? []))];
  return { tenantId, id, deletedAt, state, keptSnapshots, places, notes };
}

function placeReport(before: Contents | undefined, { place, contents, failure }: Observed): PlaceReport {
  const { lockedUntil } = contents ?? {};
  // S3 refuses a locked version as it does a missing permission.
  const reason = lockedUntil === undefined && failure && [`${failure.replace(/\.$/, '')}.`, place.advice];
  const problem = [contents?.problem, reason].flat().filter(Boolean).join(' ');
  return {
    kind: place.kind,
    name: place.name,
    found: before?.count ?? null,
    ...(before?.bytes !== undefined && { bytes: before.bytes }),
    left: contents?.count ?? null,
    ...(lockedUntil && { lockedUntil }),
    ...(problem && { problem }),
  };
}
