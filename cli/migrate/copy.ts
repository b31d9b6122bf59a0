import { type FileHandle, mkdir, open, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BoltReader, bytesOfFile } from '../../contracts/bolt/reader.ts';
import { messageOf } from '../../contracts/lib/errors.ts';
import { rebuild } from '../../contracts/rebuild/rebuild.ts';
import type { Answer, Body } from '../../lambdas/api-client/request.ts';
import { hashOf } from '../../node-image/src/disk/stopped-database.ts';
import { TrailingHash } from '../../node-image/src/snapshot/trailing-hash.ts';
import { CliError } from '../errors.ts';
import { describeBytes } from '../format.ts';
import { openScratchFile } from '../snapshot/scratch-file.ts';
import { handleSource } from '../snapshot/source.ts';
import { progressReporter, uploadFile } from '../snapshot/upload.ts';
import { stateOf } from './database.ts';
import type { Run } from './run.ts';

/** A member of a running source, or the data of a stopped one. */
export interface Copyable {
  /** An estimate, for the progress. */
  readonly bytes: number;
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
 * Saves a snapshot, rewrites it without the fence and with the grace for leases, and uploads it. What the tenant has to
 * match is taken from the source and its own snapshot, never from the rewritten file.
 */
export async function copy(
  run: Run,
  from: Copyable,
  options: CopyOptions,
): Promise<Body<'MigrationCopyRequest'>> {
  const { context, api } = run;
  const { id, upload, graceSeconds, signal } = options;
  const temporary = context.world.env.TMPDIR || tmpdir();
  // The rewritten file needs a name for a while. If the CLI is killed then, its next run removes the file.
  const directory = join(temporary, `nanny-migrate-${id}`);
  const files: FileHandle[] = [];
  try {
    await rm(directory, { recursive: true, force: true });
    await mkdir(directory, { mode: 0o700 });
    files.push(await openScratchFile(directory));
    const bytes = await save(run, from, files[0]!, signal);
    const snapshot = bytesOfFile(files[0]!.fd);
    const reader = new BoltReader(snapshot);
    const state = stateOf(reader);
    context.progress(`Saved a snapshot of ${describeBytes(bytes)} at revision ${state.revision}.`);
    const hashing = from.hashAt?.(state.revision);
    // It is awaited below, unless an earlier error ends the copy.
    hashing?.catch(() => undefined);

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
    files.push(copied);
    await rm(directory, { recursive: true });
    const file = handleSource(copied, 'the copy', (await copied.stat()).size);
    const uploaded = await uploadFile(context, api, file, upload, { signal });

    const hashed = await hashing;
    const hash = hashed?.compactRevision === state.compactRevision ? hashed.hash : await hashOf(reader);
    return { sha256: uploaded.sha256, bytes: uploaded.bytes, expected: { ...state, hash }, graceSeconds };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
    throw new CliError(
      `the copy needs twice the size of the database in ${temporary}, which cannot be written (${messageOf(error)}). Set TMPDIR to a folder with enough free space`,
      { code: 'unwritable', cause: error },
    );
  } finally {
    for (const file of files) await file.close();
    await rm(directory, { recursive: true, force: true }).catch(() => undefined);
  }
}

async function save(
  { context }: Run,
  from: Copyable,
  file: FileHandle,
  signal: AbortSignal,
): Promise<number> {
  const onProgress = progressReporter(context, 'Saving', { name: 'a snapshot', bytes: from.bytes });
  const hash = new TrailingHash();
  let pending: Buffer[] = [];
  let written = 0;
  for await (const chunk of from.snapshot()) {
    signal.throwIfAborted();
    hash.update(chunk);
    pending.push(chunk);
    if (hash.bytes - written < writeBytes) continue;
    await file.writeFile(Buffer.concat(pending));
    [pending, written] = [[], hash.bytes];
    onProgress(written, Math.max(written, from.bytes));
  }
  await file.writeFile(Buffer.concat(pending));
  hash.finish();
  return hash.bytes;
}
