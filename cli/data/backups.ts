import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { DataAnswer } from '../../client/api/documents.ts';
import { requestFor } from '../../client/api/request.ts';
import type { Point } from '../../client/text/data/documents.ts';
import type { Backup } from '../../contracts/api/backups/backup.ts';
import { inputsOf, type Pin } from '../../contracts/api/restore/pin.ts';
import { chainOf } from '../../contracts/backup/chain.ts';
import { type DeltaRef, incarnationOfKey } from '../../contracts/backup/keys.ts';
import { BoltReader } from '../../contracts/bolt/reader.ts';
import type { Delta } from '../../contracts/delta/delta.ts';
import { ControlPlaneError } from '../../contracts/lib/errors.ts';
import { withoutFullStop } from '../../contracts/lib/full-stop.ts';
import { leaseMaskIn } from '../../contracts/rebuild/lease-ids.ts';
import type { KeyRecord } from '../../contracts/rebuild/records.ts';
import { compactedIn, eachRecord } from '../../contracts/rebuild/replay.ts';
import { type DeltaDeps, deltasOf, fetchDeltas } from '../../contracts/restore/deltas.ts';
import { spaceOf, walBytes } from '../../contracts/restore/download.ts';
import { fetchFull, findChain, listDeltas, readObject } from '../../contracts/restore/fetch.ts';
import { S3Client } from '../../contracts/s3/client.ts';
import type { WorkOrder } from '../../contracts/wire/work-order.ts';
import { storageCredentials } from '../../node-image/for-cli.ts';
import type { Api } from '../deployment/api.ts';
import { callOnceBackedUp } from '../deployment/catch-up.ts';
import { describeBytes } from '../output/format.ts';
import { CliError } from '../system/errors.ts';
import type { World } from '../system/world.ts';

export interface DataContext {
  readonly world: World;
  readonly api: Api;
  readonly signal?: AbortSignal;
  /** Gets a line every few seconds while the work lasts. */
  readonly progress?: (line: string) => void;
}

type Full = Pick<Backup, 'incarnation' | 'key' | 'sha256' | 'bytes' | 'revision' | 'bumpRevision'>;

/** @param seenAtMs when the change was shipped; undefined for a record of the full snapshot */
export type Visit = (record: KeyRecord, seenAtMs: number | undefined) => void;

const progressIntervalMs = 2_000;
/** Most deltas are small, so the latency of S3 would otherwise limit the speed. */
const ahead = 32;

/** Reports at most one line in each interval, and none for work that ends within the first. */
export function throttled({ world, progress }: DataContext): (line: () => string) => void {
  let shownAt = world.now().getTime();
  return (line) => {
    if (world.now().getTime() - shownAt < progressIntervalMs) return;
    shownAt = world.now().getTime();
    progress?.(line());
  };
}

interface Wanted {
  readonly purpose: 'top' | 'history' | 'diff' | 'undo' | 'compare';
  readonly points?: readonly Point[];
  readonly acceptSuspect?: boolean | undefined;
  /** For a history: later revisions are not needed. */
  readonly untilRevision?: number | undefined;
}

/**
 * Gives `read` access to a tenant's backups. Nothing here sends a request to a member.
 * @throws CliError
 */
export async function withBackups<T>(
  context: DataContext,
  tenantId: string,
  { purpose, points = [], acceptSuspect, untilRevision }: Wanted,
  read: (backups: Backups) => Promise<T>,
): Promise<T> {
  const ask = (wanted: readonly Point[], untilRevision: number | undefined) =>
    callOnceBackedUp(
      context,
      requestFor('readData', {
        tenantId,
        body: { purpose, points: [...wanted], acceptSuspect, untilRevision },
      }),
    );
  const grant = await ask(points, untilRevision);
  const revisions = grant.points.map(({ pin }) => pin.expectedRevision);
  // Only the credentials are needed again, so a history waits for no further revision.
  return await withAccess(context, tenantId, { grant, renew: () => ask(revisions, 1) }, read);
}

/** Like `withBackups`, for access that has already been granted. @throws CliError */
export async function withAccess<T>(
  context: DataContext,
  tenantId: string,
  access: Access,
  read: (backups: Backups) => Promise<T>,
): Promise<T> {
  let backups: Backups | undefined;
  try {
    backups = new Backups(context, access, await mkdtemp(join(tmpdir(), 'nanny-data-')));
    return await read(backups);
  } catch (error) {
    throw error instanceof CliError ? error : explained(error as Error, tenantId, context);
  } finally {
    await backups?.close();
  }
}

function explained(cause: NodeJS.ErrnoException, tenantId: string, { signal }: DataContext): Error {
  if (signal?.aborted) return new CliError('Interrupted. Nothing was changed.', { code: 'interrupted' });
  if (cause.syscall !== undefined) return noTemporarySpace(cause.message);
  if (!(cause instanceof ControlPlaneError)) return cause;
  const advice = cause.retryable ? 'Try again.' : `Check the backups: nanny backup verify ${tenantId} --wait`;
  const problem = withoutFullStop(cause.message);
  return new CliError(`The backups of "${tenantId}" could not be read: ${problem}. ${advice}`, {
    code: 'download-failed',
    cause,
  });
}

const noTemporarySpace = (problem: string): CliError =>
  new CliError(
    `Temporary files cannot be written to ${tmpdir()}: ${problem}. Set TMPDIR to another directory.`,
    {
      code: 'no-temporary-space',
    },
  );

interface Access {
  readonly grant: DataAnswer;
  /** Asks for new credentials, for work that outlasts the first ones. */
  readonly renew: () => Promise<DataAnswer>;
}

/** The full snapshots and deltas that the API has granted, read with the code that a restore uses. */
export class Backups {
  readonly grant: DataAnswer;
  /** A private directory that is removed at the end. */
  readonly directory: string;
  readonly sleep: (ms: number) => Promise<void>;
  readonly #clients = new Map<number, DeltaDeps & { s3: S3Client }>();
  readonly #closed = new AbortController();
  readonly #signal: AbortSignal;
  readonly #report: ReturnType<typeof throttled>;
  #deltasRead = 0;
  /** The key of the full snapshot that is in the directory. */
  #downloaded: string | undefined;

  constructor(context: DataContext, { grant, renew }: Access, directory: string) {
    const { world, api, progress = () => {}, signal } = context;
    this.grant = grant;
    this.directory = directory;
    this.sleep = (ms) => world.sleep(ms);
    this.#signal = AbortSignal.any([this.#closed.signal, ...(signal ? [signal] : [])]);
    this.#report = throttled(context);
    const timing = { now: world.now, random: Math.random, sleep: (ms: number) => world.sleep(ms) };
    const log = { info: () => {}, warn: progress, error: progress };
    for (const first of grant.incarnations) {
      const unused = [first];
      const lend = async () =>
        (unused.pop() ?? (await renew()).incarnations.find(({ number }) => number === first.number) ?? first)
          .credentials;
      const { region, s3Endpoint: endpoint } = api.target;
      const s3 = new S3Client({ region, endpoint, credentials: storageCredentials(lend, world.now), timing });
      this.#clients.set(first.number, { s3, log, timing, ahead });
    }
  }

  /**
   * The full snapshots of an incarnation that can be read, oldest first, starting with the last one before a time.
   * Suspect snapshots are used only if there is no other.
   */
  fullsSince(incarnation: number, since: string): Backup[] {
    const usable = this.grant.backups.filter((each) => each.incarnation === incarnation && !each.damaged);
    const trusted = usable.filter(({ doubted }) => doubted === undefined);
    const fulls = (trusted.length > 0 ? trusted : usable).sort(
      (a, b) => a.revision - b.revision || a.contentAt.localeCompare(b.contentAt),
    );
    return fulls.slice(
      Math.max(
        0,
        fulls.findLastIndex(({ contentAt }) => contentAt <= since),
      ),
    );
  }

  /** The deltas after a revision, in order, in runs without a gap. A gap precedes each run but the first. */
  async runsAfter(incarnation: number, revision: number, upTo?: number): Promise<(readonly DeltaRef[])[]> {
    const { bucket, incarnations, backups } = this.grant;
    const prefix = incarnations.find(({ number }) => number === incarnation)!.deltas;
    const except = backups.flatMap(({ damagedSegments = [] }) => damagedSegments.map(({ key }) => key));
    const listed = await listDeltas(
      { bucket, deltas: { prefix, except } },
      revision,
      upTo,
      this.#of(incarnation),
    );
    const runs: (readonly DeltaRef[])[] = [];
    for (let after = revision; ; ) {
      const chain = chainOf(after, listed, { revision: upTo });
      if (runs.length === 0 || chain.segments.length > 0) runs.push(chain.segments);
      if (chain.kind === 'whole') return runs;
      after = chain.to;
    }
  }

  async *deltas(incarnation: number, refs: readonly DeltaRef[]): AsyncGenerator<readonly [DeltaRef, Delta]> {
    for await (const fetched of fetchDeltas(this.grant.bucket, refs, this.#of(incarnation), this.#signal)) {
      this.#signal.throwIfAborted();
      this.#countDelta();
      yield fetched;
    }
  }

  /** A small object, in one attempt. @throws S3Error */
  async object(key: string): Promise<Buffer> {
    this.#signal.throwIfAborted();
    return await readObject({ bucket: this.grant.bucket, key }, this.#of(incarnationOfKey(key)!));
  }

  /** Visits every record up to a point that the API has resolved. @returns the revision that it reached */
  async replayPin(pin: Pin, visit: Visit): Promise<number> {
    const order = { bucket: this.grant.bucket, ...inputsOf(pin) };
    const chain = await findChain(order, pin.revision, this.#of(pin.incarnation));
    return (await this.replay(pin, chain, visit, pin.until)).revision;
  }

  /** Visits the state at each point of the grant, newest first. Without points, those at both ends of the window. */
  async replayBothEnds(visit: Visit): Promise<void> {
    const { points, incarnations, windowFrom } = this.grant;
    const pins = points.map(({ pin }) => pin).reverse();
    for (const pin of pins.filter(({ backupId }, n) => backupId !== pins[n - 1]?.backupId))
      await this.replayPin(pin, visit);
    if (points.length > 0) return;
    const newest = this.fullsSince(incarnations[0]!.number, windowFrom).at(-1)!;
    const oldest = this.fullsSince(incarnations.at(-1)!.number, windowFrom)[0]!;
    for (const full of new Set([newest, oldest])) {
      const [chain = []] = full === newest ? await this.runsAfter(full.incarnation, full.revision) : [];
      await this.replay(full, chain, visit);
    }
  }

  /** Visits the records of a full snapshot and of the deltas after it, in revision order. */
  async replay(
    full: Full,
    chain: readonly DeltaRef[],
    visit: Visit,
    until?: WorkOrder['until'],
  ): Promise<{ revision: number; compactedRevision: number }> {
    const order = { bucket: this.grant.bucket, ...(until && { until }) };
    const deps = { ...this.#of(full.incarnation), onDelta: () => this.#countDelta() };
    const [signal, { bumpRevision }] = [this.#signal, full];
    const reader = await this.#open(full);
    let records: Delta['records'] = [];
    let visited = 0;
    try {
      const { revision } = await eachRecord(
        reader,
        { bumpRevision, signal, deltas: (after) => deltasOf(order, after, chain, deps, signal) },
        {
          delta: (delta) => {
            records = delta.records;
          },
          record: (record) => {
            // An entry without a key only marks a revision.
            if (record.key.length === 0) return;
            visit(
              record,
              record.stored ? undefined : records[record.revision - records[0]!.revision]!.seenAtMs,
            );
            if (++visited % 50_000 === 0) this.#report(() => `Read ${visited} versions of keys`);
          },
        },
      );
      return { revision, compactedRevision: bumpRevision ? full.revision : compactedIn(reader) };
    } finally {
      reader.close();
    }
  }

  /** The mask of the lease IDs at a point. The point's snapshot is downloaded, and kept for a replay that follows. */
  async leaseMaskOf(pin: Pin): Promise<bigint> {
    const reader = await this.#open(pin);
    try {
      return leaseMaskIn(reader);
    } finally {
      reader.close();
    }
  }

  /** @returns the path of the snapshot, which the next download replaces */
  async download(full: Full): Promise<string> {
    (await this.#open(full)).close();
    return this.#file;
  }

  async close(): Promise<void> {
    this.#closed.abort();
    for (const { s3 } of this.#clients.values()) s3.close();
    await rm(this.directory, { recursive: true, force: true });
  }

  get #file(): string {
    return join(this.directory, 'full.snap');
  }

  async #open({ incarnation, key, sha256, bytes, revision }: Full): Promise<BoltReader> {
    const file = this.#file;
    if (this.#downloaded === key) return new BoltReader(file);
    this.#downloaded = undefined;
    const { freeBytes } = await spaceOf(this.directory);
    const needed = 2 * bytes + walBytes;
    if (freeBytes < needed) {
      throw noTemporarySpace(`${describeBytes(needed)} are needed, and ${describeBytes(freeBytes)} are free`);
    }
    const onBytes = (done: number) =>
      this.#report(() => `Downloading a full snapshot: ${describeBytes(done)} of ${describeBytes(bytes)}`);
    const order = {
      bucket: this.grant.bucket,
      source: { kind: 'full', key, sha256, bytes, revision } as const,
    };
    await fetchFull(order, file, this.directory, { ...this.#of(incarnation), onBytes }, this.#signal);
    this.#downloaded = key;
    return new BoltReader(file);
  }

  #of(incarnation: number): DeltaDeps {
    return this.#clients.get(incarnation)!;
  }

  #countDelta(): void {
    this.#deltasRead += 1;
    this.#report(() => `Read ${this.#deltasRead} deltas`);
  }
}
