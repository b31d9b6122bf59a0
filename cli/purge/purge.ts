import { withoutFullStop } from '../../contracts/lib/full-stop.ts';
import type { PurgeReceipt, PurgeTarget } from '../../lambdas/without-api/purge.ts';
import { CliError } from '../system/errors.ts';
import { closeToRestores, keptSnapshotsOf } from './close.ts';
import { findTarget, refuse } from './find-target.ts';
import { type Contents, type DataStore, describeFailure, type PlaceContext } from './place.ts';
import { placesOf } from './places.ts';
import type { Site } from './site.ts';

export interface PurgeContext extends Omit<PlaceContext, 'signal'> {
  /** Returns only if the purge may begin. */
  confirm(preview: PurgePreview): Promise<void>;
  /** Called after the confirmation. From then on, Ctrl-C aborts the signal instead of ending the process. */
  interruption(): AbortSignal;
}

export type PlaceReport = PurgeReceipt['places'][number];

interface Notes {
  readonly notes: readonly string[];
}

export interface PurgePreview
  extends Pick<PurgeReceipt, 'tenantId' | 'id' | 'deletedAt' | 'keptSnapshots' | 'places'>,
    Notes {
  readonly state: 'planned';
}

export type PurgeReport = PurgePreview | (PurgeReceipt & Notes);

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
  const { tenantId, deletedAt } = first.tombstone;
  const subject = { tenantId, id: first.id, deletedAt, keptSnapshots: keptSnapshotsOf(first, context.now()) };
  const preview: PurgePreview = { ...subject, state: 'planned', ...reportOf(found, found) };
  if (request.dryRun) return preview;
  // Without the manifests, the backups could not be restored, although they would still exist.
  const unlisted = found.find(({ place, contents }) => ['table', 'bucket'].includes(place.kind) && !contents);
  if (unlisted) throw refuse(`The ${unlisted.place.kind} cannot be listed: ${unlisted.failure}`);
  await context.confirm(preview);

  const running = { ...context, signal: context.interruption() };
  const begun: PurgeReceipt = {
    ...subject,
    state: 'incomplete',
    requestedBy: site.caller,
    startedAt: context.now().toISOString(),
    places: preview.places.map((place) => ({ ...place, left: null })),
  };
  const target = await orNothingErased(closeToRestores(site, first, begun, running));
  const left: Observed[] = [];
  for (const place of placesOf(site, target, running))
    left.push(await empty(place, first.tombstone.purgedAt ?? begun.startedAt, running));
  const isErased = left.every(({ contents }) => contents?.count === 0 && contents.problem === undefined);
  const { places, notes } = reportOf(found, left);
  const endedAt = context.now().toISOString();
  const receipt: PurgeReceipt = { ...begun, state: isErased ? 'erased' : 'incomplete', endedAt, places };
  return { ...receipt, notes: [...notes, ...(await record(site, target, receipt))] };
}

/** @returns a note if that has failed */
async function record({ store }: Site, { tombstone }: PurgeTarget, receipt: PurgeReceipt): Promise<string[]> {
  // The mark always follows the last observation, which may have found a late replica.
  const erasedAt = receipt.state === 'erased' ? (tombstone.erasedAt ?? receipt.endedAt) : undefined;
  try {
    await store.markErased(tombstone, erasedAt);
    await store.putReceipt(receipt);
    return [];
  } catch (error) {
    return [`This result was not recorded, so repeat the command: ${describeFailure(error)}`];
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

async function empty(place: DataStore, purgedAt: string, context: PlaceContext): Promise<Observed> {
  // The table comes first, and is erased in any case, because the tenant can no longer be restored.
  const isInterrupted = () => context.signal?.aborted === true && place.kind !== 'table';
  if (isInterrupted()) return { place };
  context.progress(`Erasing: ${place.kind} ${place.name}`);
  for (let attempt = 1; ; attempt += 1) {
    const refusal = await place.erase(purgedAt).catch(describeFailure);
    if (isInterrupted()) return { place };
    const observed = await observe(place);
    if (observed.contents === undefined || observed.contents.count === 0) return observed;
    if (refusal !== undefined || attempt === attempts) return { ...observed, failure: refusal };
    await context.sleep(pauseMs);
  }
}

const reportOf = (found: readonly Observed[], left: readonly Observed[]) => ({
  places: left.map((observed, index) => placeReport(found[index]!.contents, observed)),
  notes: [...new Set([...found, ...left].flatMap(({ contents }) => contents?.note ?? []))],
});

function placeReport(before: Contents | undefined, { place, contents, failure }: Observed): PlaceReport {
  const { lockedUntil } = contents ?? {};
  // S3 refuses a locked version as it does a missing permission.
  const reason = lockedUntil === undefined && failure && [`${withoutFullStop(failure)}.`, place.advice];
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
