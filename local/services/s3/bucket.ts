import { randomUUID } from 'node:crypto';
import { createReadStream, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { open, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { Readable } from 'node:stream';
import { writeAtomically } from '../../../contracts/lib/atomic-write.ts';
import { dayMs } from '../../../contracts/lib/time-units.ts';
import { AwsError, type RawRequest } from '../../aws/service.ts';
import { type Checksum, type ReceivedBody, receiveBody } from './body.ts';
import type { Lifecycle } from './lifecycle.ts';
import type { Segment, StoredObject } from './stored-object.ts';
import { expired, type FormerVersion, isMarker, newVersionId } from './versions.ts';

export interface Part extends Segment {
  readonly number: number;
  readonly etag: string;
  readonly checksum?: Checksum;
  readonly modifiedAt: string;
}

export interface Upload {
  readonly id: string;
  readonly key: string;
  readonly startedAt: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly parts: Record<number, Part>;
}

export interface ReplicationRule {
  readonly roleArn: string;
  /** Name of the destination bucket. */
  readonly destination: string;
  /** The key of the replicas. Without it, objects that are encrypted with KMS are not replicated. */
  readonly replicaKeyArn?: string | undefined;
}

export interface BucketSettings extends Lifecycle {
  readonly name: string;
  readonly versioned: boolean;
  /** ARN of the key when the bucket encrypts with KMS. */
  readonly kmsKeyArn?: string;
  /** Default retention of Object Lock. */
  readonly lockDays?: number;
  readonly replication?: ReplicationRule;
}

type Content = Pick<StoredObject, 'key' | 'etag' | 'size' | 'checksum' | 'headers' | 'segments'>;
type Folder = 'objects' | 'uploads' | 'versions';

/**
 * One bucket on disk: `objects/*.json`, `versions/*.json` (former ones) and `uploads/*.json` hold descriptions,
 * `data/*` holds bytes. An object exists from the moment its description is renamed into place; data that no
 * description names is removed at the next start.
 */
export class Bucket {
  settings: BucketSettings;
  readonly objects = new Map<string, StoredObject>();
  readonly uploads = new Map<string, Upload>();
  /** By version id; of a bucket with versions only. */
  readonly former = new Map<string, FormerVersion>();
  /** Called for each new object, except for replicas. */
  onPublished: (object: StoredObject) => void = () => {};
  readonly #directory: string;
  /** When a key was last deleted, in milliseconds since 1970. */
  readonly #removedAt = new Map<string, number>();

  constructor(settings: BucketSettings, directory: string) {
    this.settings = settings;
    this.#directory = directory;
    for (const folder of ['objects', 'uploads', 'versions', 'data']) {
      mkdirSync(path.join(directory, folder), { recursive: true, mode: 0o700 });
    }
    for (const version of this.#load<FormerVersion>('versions')) this.former.set(version.versionId, version);
    const newestLast = this.#load<StoredObject>('objects').sort((a, b) =>
      a.modifiedAt < b.modifiedAt ? -1 : 1,
    );
    for (const object of newestLast) {
      // Two objects under one key: the cloud was killed before it could archive the overwritten one.
      this.#archive(this.objects.get(object.key), object.modifiedAt);
      this.objects.set(object.key, object);
    }
    for (const upload of this.#load<Upload>('uploads')) this.uploads.set(upload.id, upload);
    this.#removeOrphans();
  }

  /** Streams a body into a new data file; nothing refers to it yet. */
  async receive(request: RawRequest): Promise<Segment & ReceivedBody> {
    const file = randomUUID();
    const target = await open(this.#data(file), 'wx', 0o600);
    try {
      const received = await receiveBody(request, async (piece) => {
        for (let from = 0; from < piece.length; ) from += (await target.write(piece, from)).bytesWritten;
      });
      return { file, ...received };
    } catch (error) {
      rmSync(this.#data(file), { force: true });
      throw error;
    } finally {
      await target.close();
    }
  }

  /**
   * Publishes an object if the request's conditions hold at this moment. The replaced object is deleted or becomes a
   * former version.
   * @param begunAt when the upload began: a conditional write conflicts with a deletion since
   * @throws AwsError PreconditionFailed, ConditionalRequestConflict, NoSuchKey; the caller then keeps the data files
   */
  publish(request: RawRequest, content: Content, begunAt: number): StoredObject {
    checkWriteConditions(request, this.objects.get(content.key));
    const { 'if-none-match': noneMatch, 'if-match': match } = request.headers;
    const removedAt = this.#removedAt.get(content.key) ?? 0;
    if ((noneMatch ?? match) !== undefined && removedAt >= begunAt) throw conflict();
    const object = this.#add(content, new Date());
    this.onPublished(object);
    return object;
  }

  /** A replica keeps the time of its original, so it does not hide a newer version that has arrived before it. */
  async receiveReplica(
    { key, etag, size, checksum, headers, modifiedAt }: StoredObject,
    bytes: Readable,
  ): Promise<void> {
    const segments = [{ file: randomUUID(), size }];
    await writeFile(this.#data(segments[0]!.file), bytes, { mode: 0o600 });
    if ((this.objects.get(key)?.modifiedAt ?? '') > modifiedAt) this.discard(segments);
    else this.#add({ key, etag, size, checksum, headers, segments }, new Date(modifiedAt));
  }

  #add(content: Content, now: Date): StoredObject {
    const before = this.objects.get(content.key);
    const { versioned, lockDays } = this.settings;
    const object: StoredObject = {
      ...content,
      // Also names the file of the description: without versions the former one is overwritten.
      id: versioned ? randomUUID() : (before?.id ?? randomUUID()),
      modifiedAt: now.toISOString(),
      ...(versioned ? { versionId: newVersionId() } : {}),
      ...(lockDays === undefined
        ? {}
        : { retainUntil: new Date(now.getTime() + lockDays * dayMs).toISOString() }),
    };
    this.#save('objects', object.id, object);
    this.objects.set(object.key, object);
    if (versioned) this.#archive(before, object.modifiedAt);
    else this.discard(before?.segments ?? []);
    return object;
  }

  /** Deletes the object. In a bucket with versions a delete marker only hides it. @returns version id of the marker */
  remove(key: string): string | undefined {
    const object = this.objects.get(key);
    if (object) this.#removedAt.set(key, Date.now());
    this.objects.delete(key);
    if (!this.settings.versioned) {
      if (object) this.#forget(object);
      return undefined;
    }
    const modifiedAt = new Date().toISOString();
    const marker: FormerVersion = { marker: true, key, versionId: newVersionId(), modifiedAt };
    this.#saveFormer(marker);
    this.#archive(object, modifiedAt);
    return marker.versionId;
  }

  /** Deletes one version for good. Deleting a marker shows again what it hid. */
  removeVersion(key: string, versionId: string): void {
    const object = this.objects.get(key);
    if (object?.versionId === versionId) {
      this.removeForGood(key);
    } else this.#forgetFormer(this.former.get(versionId));
    const [newest] = this.formerOf(key);
    if (this.objects.has(key) || newest === undefined || isMarker(newest)) return;
    const { formerSince: _, ...shown } = newest;
    this.#save('objects', shown.id, shown);
    this.objects.set(key, shown);
    this.former.delete(newest.versionId);
    rmSync(this.#description('versions', newest.versionId), { force: true });
  }

  /** Deletes the newest version and leaves no marker and no former version of it. */
  removeForGood(key: string): void {
    const object = this.objects.get(key);
    this.objects.delete(key);
    if (object) this.#forget(object);
  }

  /** Newest first. */
  formerOf(key: string): FormerVersion[] {
    return [...this.former.values()]
      .filter((version) => version.key === key)
      .sort((a, b) => (a.modifiedAt > b.modifiedAt ? -1 : 1));
  }

  /** Applies the bucket's lifecycle rules, as S3 does once a day. */
  expire(now = Date.now()): void {
    const { formerDays, staleUploadDays, expiring = [] } = this.settings;
    for (const { prefix, days } of expiring) {
      const old = [...this.objects.values()].filter(
        ({ key, modifiedAt }) => key.startsWith(prefix) && Date.parse(modifiedAt) + days * dayMs <= now,
      );
      for (const { key } of old) this.remove(key);
    }
    if (formerDays !== undefined) {
      for (const version of expired(this.former, this.objects, formerDays, now)) this.#forgetFormer(version);
    }
    for (const upload of staleUploadDays === undefined ? [] : [...this.uploads.values()]) {
      if (Date.parse(upload.startedAt) + staleUploadDays! * dayMs > now) continue;
      this.forgetUpload(upload.id);
      this.discard(Object.values(upload.parts));
    }
  }

  /** The files that hold an object's content, in order. */
  filesOf({ segments }: StoredObject): string[] {
    return segments.map(({ file }) => this.#data(file));
  }

  /** File of the byte at `offset` of an object, and where in it: for chaos. */
  locate(object: StoredObject, offset: number): { file: string; at: number } {
    let at = offset;
    for (const { file, size } of object.segments) {
      if (at < size) return { file: this.#data(file), at };
      at -= size;
    }
    throw new RangeError(`${object.key} has no byte ${offset}`);
  }

  #archive(object: StoredObject | undefined, formerSince: string): void {
    if (object === undefined) return;
    // Without a version id, the object was written before the bucket had versions.
    const versionId = object.versionId ?? newVersionId();
    this.#saveFormer({ ...object, versionId, formerSince });
    rmSync(this.#description('objects', object.id), { force: true });
  }

  #saveFormer(version: FormerVersion): void {
    this.former.set(version.versionId, version);
    this.#save('versions', version.versionId, version);
  }

  #forget(object: StoredObject): void {
    rmSync(this.#description('objects', object.id), { force: true });
    this.discard(object.segments);
  }

  #forgetFormer(version: FormerVersion | undefined): void {
    if (version === undefined) return;
    this.former.delete(version.versionId);
    rmSync(this.#description('versions', version.versionId), { force: true });
    if (!isMarker(version)) this.discard(version.segments);
  }

  saveUpload(upload: Upload): void {
    this.uploads.set(upload.id, upload);
    this.#save('uploads', upload.id, upload);
  }

  forgetUpload(id: string): void {
    this.uploads.delete(id);
    rmSync(this.#description('uploads', id), { force: true });
  }

  discard(segments: readonly Segment[]): void {
    for (const { file } of segments) rmSync(this.#data(file), { force: true });
  }

  /** Bytes `from` to `to`, both included. */
  read(object: StoredObject, from: number, to: number): Readable {
    const files = (file: string) => this.#data(file);
    async function* pieces() {
      let offset = 0;
      for (const { file, size } of object.segments) {
        const start = Math.max(from - offset, 0);
        const end = Math.min(to - offset, size - 1);
        if (start <= end) yield* createReadStream(files(file), { start, end, highWaterMark: 256 * 1024 });
        offset += size;
      }
    }
    return Readable.from(pieces(), { objectMode: false });
  }

  #save(folder: Folder, id: string, content: unknown): void {
    writeAtomically(this.#description(folder, id), JSON.stringify(content));
  }

  #load<T>(folder: Folder): T[] {
    return readdirSync(path.join(this.#directory, folder))
      .filter((name) => name.endsWith('.json'))
      .map((name) => JSON.parse(readFileSync(path.join(this.#directory, folder, name), 'utf8')) as T);
  }

  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
  #removeOrphans(): void {
    const named = new Set<string>();
    for (const { segments } of this.objects.values()) for (const { file } of segments) named.add(file);
    for (const version of this.former.values())
      if (!isMarker(version)) for (const { file } of version.segments) named.add(file);
    for (const { id, parts } of this.uploads.values()) {
      // The cloud was killed in the middle of a completion: the files of the upload belong to the object already.
      if (Object.values(parts).some(({ file }) => named.has(file))) this.forgetUpload(id);
    }
    for (const { parts } of this.uploads.values())
      for (const { file } of Object.values(parts)) named.add(file);
    for (const file of readdirSync(path.join(this.#directory, 'data'))) {
      if (!named.has(file)) this.discard([{ file, size: 0 }]);
    }
  }

  #data(file: string): string {
    return path.join(this.#directory, 'data', file);
  }

  #description(folder: Folder, id: string): string {
    return path.join(this.#directory, folder, `${id}.json`);
  }
}

/**
 * "You can also receive a 409 Conflict response in the case of concurrent requests if a delete request to an object succeeds before a
 * conditional write operation on that object completes" (S3 User Guide, "How to prevent object overwrites with conditional writes").
 */
const conflict = (): AwsError =>
  new AwsError(
    'ConditionalRequestConflict',
    'The conditional request cannot succeed due to a conflicting operation against this resource.',
    409,
  );

function checkWriteConditions(request: RawRequest, existing: StoredObject | undefined): void {
  const { 'if-none-match': noneMatch, 'if-match': match } = request.headers;
  if (noneMatch !== undefined && noneMatch !== '*') {
    throw new AwsError('NotImplemented', 'If-None-Match of a write can only be *.', 501);
  }
  if (match !== undefined && existing === undefined) {
    throw new AwsError('NoSuchKey', 'The specified key does not exist.', 404);
  }
  if (
    (noneMatch === '*' && existing !== undefined) ||
    (match !== undefined && match.replaceAll('"', '') !== existing?.etag)
  ) {
    throw new AwsError(
      'PreconditionFailed',
      'At least one of the pre-conditions you specified did not hold',
      412,
    );
  }
}
