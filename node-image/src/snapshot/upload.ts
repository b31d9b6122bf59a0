import { randomUUID } from 'node:crypto';
import { BoltRevision } from '../../../contracts/bolt/stream-revision.ts';
import { TrailingHash } from '../../../contracts/restore/trailing-hash.ts';
import type { ObjectName, S3Client } from '../../../contracts/s3/client.ts';
import { S3Error } from '../../../contracts/s3/errors.ts';

export interface SnapshotPiece {
  readonly blob: Buffer;
  readonly remainingBytes: number;
}

export interface UploadedSnapshot {
  readonly bytes: number;
  /** Of the whole object, hex. */
  readonly sha256: string;
  /** Highest revision in it, read from the file itself. */
  readonly revision: number;
  /** When the first bytes arrived. The snapshot contains only earlier changes. */
  readonly contentAt: string;
}

export interface UploadHooks {
  readonly now: () => Date;
  readonly onProgress: (bytes: number, totalBytes: number | undefined) => void;
  /** Called when a multipart upload has begun. A nanny that is restarted has to abort it. */
  readonly onUpload: (uploadId: string) => Promise<void>;
  /** Called after the snapshot has been verified and before it is published. */
  readonly onChecked?: (result: UploadedSnapshot) => Promise<void>;
  readonly signal: AbortSignal;
}

/** S3 takes 10,000 parts at most, which makes 60 GB, and refuses parts below 5 MiB except the last. */
export const partBytes = 6 * 1024 * 1024;
/**
 * S3 takes about 100 ms to acknowledge a part, which would limit the throughput of sequential uploads. Each concurrent
 * part needs a buffer, as does the part that is being filled.
 */
const sendingAtOnce = 3;
const hashBytes = 32;
/** Identifies this upload's object if the response to the last call was lost. */
const ownerTokenName = 'etcd-nanny-upload';

/**
 * Streams a snapshot of etcd into S3 in constant memory. The object is published only after etcd's hash has been
 * verified and the revision has been read. Otherwise nothing is left in S3.
 * @throws S3Error, EtcdError, ControlPlaneError
 */
export async function uploadSnapshot(
  s3: S3Client,
  name: ObjectName,
  pieces: AsyncIterable<SnapshotPiece>,
  hooks: UploadHooks,
): Promise<UploadedSnapshot> {
  const ownerToken = randomUUID();
  const upload = new Parts(s3, name, ownerToken, hooks.onUpload);
  const hash = new TrailingHash();
  const revision = new BoltRevision();
  let totalBytes: number | undefined;
  let contentAt: string | undefined;
  try {
    for await (const { blob, remainingBytes } of pieces) {
      contentAt ??= hooks.now().toISOString();
      hooks.signal.throwIfAborted();
      totalBytes ??= blob.length + remainingBytes + hashBytes;
      hash.update(blob);
      // The hash at the end is shorter than a page, so `BoltRevision` never reads it.
      revision.update(blob);
      await upload.write(blob);
      hooks.onProgress(hash.bytes, totalBytes);
    }
    const checked = { bytes: hash.bytes, sha256: hash.finish(), revision: revision.finish() };
    const result = { ...checked, contentAt: contentAt! };
    await hooks.onChecked?.(result);
    await upload.publish();
    return result;
  } catch (error) {
    await upload.abort();
    throw error;
  }
}

/** One object, sent in a single request when it is small, else in parts. */
export class Parts {
  readonly #s3: S3Client;
  readonly #name: ObjectName;
  readonly #ownerToken: string;
  readonly #onUpload: (uploadId: string) => Promise<void>;
  readonly #etags: string[] = [];
  /** The part that is being filled. */
  #part = partBuffer();
  #filled = 0;
  readonly #free: Buffer[] = [];
  /** Oldest first. */
  #sending: Promise<void>[] = [];
  #parts = 0;
  #uploadId: string | undefined;

  constructor(
    s3: S3Client,
    name: ObjectName,
    ownerToken: string,
    onUpload: (uploadId: string) => Promise<void>,
  ) {
    this.#s3 = s3;
    this.#name = name;
    this.#ownerToken = ownerToken;
    this.#onUpload = onUpload;
  }

  async write(bytes: Buffer): Promise<void> {
    for (let from = 0; from < bytes.length; ) {
      if (this.#filled === partBytes) await this.#send();
      const copied = bytes.copy(this.#part, this.#filled, from);
      this.#filled += copied;
      from += copied;
    }
  }

  /** Fails if the key already exists. */
  async publish(): Promise<void> {
    try {
      if (this.#uploadId === undefined) {
        await this.#s3.put(this.#name, this.#content(), { [ownerTokenName]: this.#ownerToken });
        return;
      }
      await this.#send();
      await Promise.all(this.#sending);
      await this.#s3.completeUpload(this.#name, this.#uploadId, this.#etags);
    } catch (error) {
      // If the response to the first attempt was lost, the retry finds the object that it created.
      if (!(error instanceof S3Error) || !['PreconditionFailed', 'NoSuchUpload'].includes(error.code))
        throw error;
      const existing = await this.#s3.head(this.#name);
      if (existing?.metadata[ownerTokenName] !== this.#ownerToken) throw error;
    }
  }

  /** Best effort: the bucket's lifecycle rule removes any remaining parts. */
  async abort(): Promise<void> {
    await Promise.allSettled(this.#sending);
    if (this.#uploadId !== undefined)
      await this.#s3.abortUpload(this.#name, this.#uploadId).catch(() => undefined);
  }

  #content(): Buffer {
    return this.#part.subarray(0, this.#filled);
  }

  /** Returns as soon as the next part can be filled. @throws the error of an earlier part */
  async #send(): Promise<void> {
    if (this.#uploadId === undefined) {
      this.#uploadId = await this.#s3.createUpload(this.#name, { [ownerTokenName]: this.#ownerToken });
      await this.#onUpload(this.#uploadId);
    }
    while (this.#sending.length >= sendingAtOnce) {
      await this.#sending[0];
      this.#sending = this.#sending.slice(1);
    }
    const [part, uploadId, index] = [this.#part, this.#uploadId, this.#parts];
    const sending = this.#s3.uploadPart(this.#name, uploadId, index + 1, this.#content()).then((etag) => {
      this.#etags[index] = etag;
      this.#free.push(part);
    });
    // A later call handles the failure. Without this handler, a rejection in the meantime would terminate the process.
    sending.catch(() => undefined);
    this.#sending.push(sending);
    this.#parts += 1;
    this.#part = this.#free.pop() ?? partBuffer();
    this.#filled = 0;
  }
}

/**
 * The buffer is declared resizable only because V8 then maps its memory directly. Other buffers come from malloc, which
 * would not return freed memory to the system.
 */
const partBuffer = (): Buffer =>
  Buffer.from(new ArrayBuffer(partBytes, { maxByteLength: partBytes }), 0, partBytes);
