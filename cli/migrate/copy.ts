import { createHash, randomUUID } from 'node:crypto';
import { type FileHandle, mkdir, open, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Answer, Body } from '../../client/api/request.ts';
import { BoltReader, bytesOfFile, type ReadBytes } from '../../contracts/bolt/reader.ts';
import { messageOf } from '../../contracts/lib/errors.ts';
import { rebuild } from '../../contracts/rebuild/rebuild.ts';
import { TrailingHash } from '../../contracts/restore/trailing-hash.ts';
import { hashOf, Parts } from '../../node-image/for-cli.ts';
import { describeBytes } from '../output/format.ts';
import { openScratchFile } from '../snapshot/scratch-file.ts';
import { handleSource } from '../snapshot/source.ts';
import { progressReporter, s3For, uploadFile } from '../snapshot/upload.ts';
import { CliError } from '../system/errors.ts';
import { Amendment } from './amendment.ts';
import { stateOf } from './database.ts';
import type { Run } from './run.ts';

/** A member of a running source, or the data of a stopped one. */
export interface Copyable {
  /** An estimate, for the progress. */
  readonly bytes: number;
  /** The number of leases, if the snapshot is to be uploaded while it arrives. It then keeps its free pages. */
  readonly leases?: number | undefined;
  snapshot(): AsyncIterable<Buffer>;
  /** Absent or undefined if no etcd can be asked. The hash is then computed from the snapshot. */
  hashAt?(revision: number): Promise<{ hash: number; compactRevision: number } | undefined>;
}

interface CopyOptions {
  /** The tenant's unique id. */
  readonly id: string;
  readonly upload: Answer<'Upload'>;
  readonly graceSeconds: number;
  readonly signal: AbortSignal;
}

/** etcd sends 32 KiB at a time. */
const writeBytes = 2 ** 20;

/**
 * Uploads a snapshot without the fence and with the grace for leases. What the tenant has to match is taken from the source
 * and its own snapshot, never from the changed file.
 */
export async function copy(
  run: Run,
  from: Copyable,
  options: CopyOptions,
): Promise<Body<'MigrationCopyRequest'>> {
  const { context, api } = run;
  const { id, upload, graceSeconds, signal } = options;
  const temporary = context.world.env.TMPDIR || tmpdir();
  // A rewritten file needs a name for a while. If the CLI is killed then, its next run removes the file.
  const directory = join(temporary, `nanny-migrate-${id}`);
  const s3 = s3For(context, api, upload);
  const direct = directUpload(new Parts(s3, upload, randomUUID(), async () => {}), from.leases);
  const onUpload = progressReporter(context, 'Uploading', { name: 'the copy', bytes: from.bytes });
  let file: FileHandle | undefined;
  try {
    await rm(directory, { recursive: true, force: true });
    await mkdir(directory, { mode: 0o700 });
    file = await openScratchFile(directory);
    const scratch = handleSource(file, 'the snapshot', from.bytes);
    let saved = 0;
    let passing = Promise.resolve();
    for await (const chunk of verifiedChunks(run, from, signal)) {
      await file.writeFile(chunk);
      const [offset, { length }] = [saved, chunk];
      saved += length;
      if (from.leases === undefined) continue;
      // The upload follows the file, because a source cannot reuse free pages while its snapshot is open.
      passing = passing.then(async () => {
        signal.throwIfAborted();
        await direct.pass(await scratch.at(offset, length), offset);
        onUpload(offset, Math.max(offset, from.bytes));
      });
      // It is awaited below.
      passing.catch(() => undefined);
    }
    const snapshot = bytesOfFile(file.fd);
    const reader = new BoltReader(snapshot);
    const state = stateOf(reader);
    context.progress(`Saved a snapshot of ${describeBytes(saved)} at revision ${state.revision}.`);
    const hashing = from.hashAt?.(state.revision);
    // It is awaited below, unless an earlier error ends the copy.
    hashing?.catch(() => undefined);
    await passing;
    const { sha256, bytes } =
      (await direct.finish(reader, graceSeconds)) ??
      (await uploadRewritten(run, snapshot, directory, options));
    const hashed = await hashing;
    const hash = hashed?.compactRevision === state.compactRevision ? hashed.hash : await hashOf(reader);
    return { sha256, bytes, expected: { ...state, hash }, graceSeconds };
  } catch (error) {
    // The rollback does not wait for S3.
    void direct.abort();
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
    throw new CliError(
      `the copy needs twice the size of the database in ${temporary}, which cannot be written (${messageOf(error)}). Set TMPDIR to a folder with enough free space`,
      { code: 'unwritable', cause: error },
    );
  } finally {
    s3.close();
    // Freeing a large file takes time that clients would wait for.
    void file?.close().catch(() => undefined);
    await rm(directory, { recursive: true, force: true }).catch(() => undefined);
  }
}

/** Uploads the snapshot while it arrives. `finish` returns undefined if it has to be rewritten after all. */
function directUpload(parts: Parts, leases: number | undefined) {
  const hash = createHash('sha256');
  let amendment: Amendment | undefined;
  let bytes = 0;
  const write = (piece: Buffer) => {
    hash.update(piece);
    bytes += piece.length;
    return parts.write(piece);
  };
  return {
    async pass(chunk: Buffer, offset: number): Promise<void> {
      if (offset === 0 && leases !== undefined) amendment = Amendment.of(chunk, leases);
      if (amendment === undefined) return;
      if (offset === 0) await write(amendment.head());
      await write(amendment.kept(chunk, offset));
    },
    async finish(reader: BoltReader, graceSeconds: number) {
      const tail = amendment?.tail(reader, graceSeconds);
      if (tail === undefined) return parts.abort().then(() => undefined);
      await write(tail);
      await write(hash.copy().digest());
      await parts.publish();
      return { sha256: hash.digest('hex'), bytes };
    },
    abort: () => parts.abort(),
  };
}

async function uploadRewritten(
  { context, api }: Run,
  snapshot: ReadBytes,
  directory: string,
  { upload, graceSeconds, signal }: CopyOptions,
) {
  const output = join(directory, 'copy.db');
  await rebuild({
    snapshot,
    output,
    compact: 0,
    keepsHash: true,
    deltas: async function* () {},
    graceSeconds,
    signal,
  });
  const copied = await open(output);
  try {
    await rm(output);
    const file = handleSource(copied, 'the copy', (await copied.stat()).size);
    return await uploadFile(context, api, file, upload, { signal });
  } finally {
    await copied.close();
  }
}

/** @throws ControlPlaneError at the end, if the snapshot does not match its checksum */
async function* verifiedChunks(
  { context }: Run,
  from: Copyable,
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  const onProgress = progressReporter(context, 'Saving', { name: 'a snapshot', bytes: from.bytes });
  const hash = new TrailingHash();
  let pending: Buffer[] = [];
  let passed = 0;
  for await (const chunk of from.snapshot()) {
    signal.throwIfAborted();
    hash.update(chunk);
    pending.push(chunk);
    if (hash.bytes - passed < writeBytes) continue;
    yield Buffer.concat(pending);
    [pending, passed] = [[], hash.bytes];
    onProgress(passed, Math.max(passed, from.bytes));
  }
  hash.finish();
  yield Buffer.concat(pending);
}
