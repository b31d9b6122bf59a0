import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { open, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ControlPlaneError } from '../../../contracts/lib/errors.ts';
import { download, WrongSnapshotError } from '../../../contracts/restore/download.ts';
import type { S3Client } from '../../../contracts/s3/client.ts';
import type { RestoreOrder } from '../../../contracts/wire/join.ts';
import { makePrivateDirectory, syncDirectory } from '../lib/files.ts';
import { raiseFirstIndex } from './first-index.ts';
import type { MemberDisk } from './member-disk.ts';

export interface RestoreOptions {
  readonly disk: Pick<MemberDisk, 'restoreDirectory' | 'etcdDirectory' | 'space'>;
  readonly s3: Pick<S3Client, 'get'>;
  /** Path of the version's etcdutl. */
  readonly etcdutl: string;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly memberName: string;
}

/** 1 GB takes 2.5 s; a slow disk takes longer. */
const etcdutlTimeoutMs = 15 * 60_000;

/**
 * Downloads a snapshot and builds a flushed data directory from it, in a staging directory where no etcd starts. Does
 * nothing if the same order has already been loaded there (member/early-load.ts).
 * @returns the data directory
 * @throws WrongSnapshotError, S3Error, ControlPlaneError
 */
export async function loadSnapshot(
  order: RestoreOrder,
  options: RestoreOptions,
  signal: AbortSignal,
): Promise<string> {
  const directory = options.disk.restoreDirectory;
  const file = join(directory, 'snapshot.db');
  const dataDirectory = join(directory, 'etcd');
  // The receipt is written last, and says which order the data directory was built for.
  const receipt = join(directory, 'loaded');
  const receiptText = JSON.stringify([options.etcdutl, Object.entries(order).sort()]);
  const isLoaded =
    existsSync(dataDirectory) && (await readFile(receipt, 'utf8').catch(() => '')) === receiptText;
  if (isLoaded) return dataDirectory;
  // The receipt is deleted first, so that it never describes a directory that is partly deleted.
  await rm(receipt, { force: true });
  await rm(directory, { recursive: true, force: true });
  await makePrivateDirectory(directory);
  await download(order, file, options, signal);
  await makeDataDirectory(file, dataDirectory, order, options, signal);
  await rm(file);
  await writeFile(receipt, receiptText);
  return dataDirectory;
}

/**
 * Creates this member's initial data from a snapshot. The data directory appears atomically, by a rename. Call this only for
 * a disk without data.
 * @throws WrongSnapshotError, S3Error, ControlPlaneError
 */
export async function restoreSnapshot(
  order: RestoreOrder,
  options: RestoreOptions,
  signal: AbortSignal,
): Promise<void> {
  await moveIntoPlace(await loadSnapshot(order, options, signal), options.disk);
}

/** Makes the result of `loadSnapshot` the member's data. */
export async function moveIntoPlace(dataDirectory: string, disk: RestoreOptions['disk']): Promise<void> {
  // A directory without a WAL holds no data: its etcd never got that far. It is deleted first, because rename replaces
  // only an empty directory.
  await rm(disk.etcdDirectory, { recursive: true, force: true });
  await rename(dataDirectory, disk.etcdDirectory);
  await syncDirectory(dirname(disk.etcdDirectory));
  await rm(disk.restoreDirectory, { recursive: true, force: true });
}

/**
 * Creates the data directory of a member of a new cluster, and flushes it to the disk.
 * @param source a snapshot, or the database of a stopped etcd
 * @throws WrongSnapshotError, ControlPlaneError
 */
export async function makeDataDirectory(
  source: string,
  directory: string,
  cluster: Pick<
    RestoreOrder,
    'initialCluster' | 'token' | 'initialAdvertisePeerUrl' | 'bumpRevision' | 'raisesIndex'
  >,
  options: Pick<RestoreOptions, 'etcdutl' | 'memberName' | 'environment'>,
  signal: AbortSignal,
): Promise<void> {
  await restoreWithEtcdutl(
    options.etcdutl,
    [
      source,
      `--name=${options.memberName}`,
      `--initial-cluster=${cluster.initialCluster}`,
      `--initial-cluster-token=${cluster.token}`,
      `--initial-advertise-peer-urls=${cluster.initialAdvertisePeerUrl}`,
      `--data-dir=${directory}`,
      ...bumpArguments(cluster.bumpRevision),
    ],
    options.environment,
    signal,
  );
  if (cluster.raisesIndex) await raiseFirstIndex(directory, source, cluster.bumpRevision);
  await syncTree(directory);
}

/** etcdutl takes these two flags only together. */
const bumpArguments = (bumpRevision = 0): string[] =>
  bumpRevision > 0 ? [`--bump-revision=${bumpRevision}`, '--mark-compacted'] : [];

/**
 * Runs `etcdutl snapshot restore` on a file that this task has just written, or has downloaded and checked against
 * etcd's own hash. etcdutl does not hash it again, which would take most of its time. It still cuts off the checksum, if
 * the file has one (`copyAndVerifyDB` in etcdutl/snapshot/v3_snapshot.go).
 * @throws WrongSnapshotError when etcdutl does not accept the snapshot, ControlPlaneError
 */
export async function restoreWithEtcdutl(
  program: string,
  args: readonly string[],
  environment: RestoreOptions['environment'],
  signal: AbortSignal,
): Promise<void> {
  const child = spawn(program, ['snapshot', 'restore', ...args, '--skip-hash-check'], {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: environment as NodeJS.ProcessEnv,
    signal: AbortSignal.any([signal, AbortSignal.timeout(etcdutlTimeoutMs)]),
    killSignal: 'SIGKILL',
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => {
      output = (output + text).slice(-4_000);
    });
  }
  const code = await new Promise<number | null>((resolve, reject) => {
    child.on('error', (cause) =>
      reject(
        new ControlPlaneError('etcdutl-failed', `etcdutl could not be run: ${cause.message}`, { cause }),
      ),
    );
    child.on('close', resolve);
  });
  if (code === 0) return;
  const last = output.trim().split('\n').at(-1) ?? '';
  const message = `etcdutl snapshot restore ended with code ${code}: ${last.slice(0, 500)}`;
  // A full disk does not mean that the snapshot is wrong.
  throw /no space left/i.test(output)
    ? new ControlPlaneError('no-room', message)
    : new WrongSnapshotError('not-restorable', message);
}

async function syncTree(directory: string): Promise<void> {
  for (const entry of await readdir(directory, { withFileTypes: true, recursive: true })) {
    const path = join(entry.parentPath, entry.name);
    if (entry.isDirectory()) {
      await syncDirectory(path);
      continue;
    }
    const file = await open(path, 'r+');
    await file.sync().finally(() => file.close());
  }
  await syncDirectory(directory);
}
