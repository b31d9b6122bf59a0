import { createWriteStream } from 'node:fs';
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { isAhead, type LogPosition } from '../../../contracts/etcd/raft-log.ts';
import type { Log } from '../../../contracts/lib/log.ts';
import { WorkError } from '../../../contracts/restore/failure.ts';
import type { MaterializeDeps } from '../../../contracts/restore/materialize.ts';
import type { WorkResult } from '../../../contracts/wire/work-order.ts';
import { fewestVotersIn } from '../disk/applied.ts';
import { hasWal, inspectFormerMember } from '../disk/member-disk.ts';
import { commitLog, readLog } from '../wal/log.ts';
import { WalError } from '../wal/wal-file.ts';
import { copyData } from './copy-data.ts';
import { ScratchEtcd, type ScratchOptions } from './scratch.ts';
import { snapshotWithoutExpiry } from './scratch-snapshot.ts';

export interface FormerDiskOptions extends Omit<ScratchOptions, 'dataDirectory' | 'alone'> {
  /** Mount of the task's volume, with one folder for each member that used it. It is only read. */
  readonly dataDir: string;
  readonly workDirectory: string;
  readonly log: Log;
}

export interface FormerDisk {
  readonly dataDirectory: string;
  readonly log: NonNullable<WorkResult['log']>;
  readonly voters: number | undefined;
}

const afterPowerLoss = true;

/**
 * Finds the data of a lost member on the task's volume, which is a copy of that member's disk.
 * @throws WorkError `behind` unless its log is ahead of `beyond`
 */
export async function findFormerDisk(
  { beyond }: { readonly beyond?: LogPosition | undefined },
  { dataDir }: Pick<FormerDiskOptions, 'dataDir'>,
): Promise<FormerDisk> {
  const { dataDirectory, pendingReseed: reseed } = await onlyMember(dataDir);
  const log = reseed ? { ...reseed.log, uncommitted: reseed.uncommitted } : await endOfLog(dataDirectory);
  if (beyond !== undefined && !isAhead(log, beyond)) {
    throw new WorkError(
      'behind',
      `The log on this disk ends at index ${log.index} of term ${log.term}. Another source reaches index ${beyond.index} of term ${beyond.term}.`,
    );
  }
  // A reseed has removed the other members from the data. Whether a damaged database can be used is left to etcd.
  const voters = reseed ? undefined : await fewestVotersIn(dataDirectory).catch(() => 1);
  return { dataDirectory, log, voters };
}

/**
 * Saves the data of a lost member as a snapshot. etcd has to apply the write-ahead log, and does so on a copy in the
 * work directory, because the member's disk may be full.
 * @throws WorkError
 */
export async function saveFormerDisk(
  disk: FormerDisk,
  file: string,
  options: FormerDiskOptions & Pick<MaterializeDeps, 'onProgress'>,
  signal: AbortSignal,
): Promise<void> {
  const dataDirectory = join(options.workDirectory, 'etcd');
  const onBytes = (bytes: number, totalBytes: number) =>
    options.onProgress({ state: 'running', phase: 'restoring', bytes, totalBytes });
  await copyData(disk.dataDirectory, dataDirectory, onBytes, signal);
  await commitLog(dataDirectory, { afterPowerLoss }).catch(unusableIfDamaged);
  const scratch = await ScratchEtcd.start({ ...options, dataDirectory, alone: true }, signal);
  async function* content() {
    for await (const { blob } of snapshotWithoutExpiry(scratch, options.tls)) yield blob;
  }
  try {
    await scratch.guard(pipeline(content, createWriteStream(file, { mode: 0o600 }), { signal }));
  } finally {
    await scratch.stop();
  }
  await rm(dataDirectory, { recursive: true });
}

async function endOfLog(dataDirectory: string): Promise<FormerDisk['log']> {
  const { last, state } = await readLog(dataDirectory, { afterPowerLoss }).catch(unusableIfDamaged);
  return { ...last, uncommitted: last.index - state.commit };
}

function unusableIfDamaged(cause: unknown): never {
  throw cause instanceof WalError ? new WorkError('unusable', cause.message, { cause }) : cause;
}

/** @throws WorkError */
async function onlyMember(dataDir: string): ReturnType<typeof inspectFormerMember> {
  const folders = (await readdir(dataDir, { withFileTypes: true })).filter((entry) => entry.isDirectory());
  const members = await Promise.all(folders.map(({ name }) => inspectFormerMember(join(dataDir, name))));
  const found = members.filter(({ dataDirectory }) => hasWal(dataDirectory));
  if (found.length === 1) return found[0]!;
  const directories = found.map(({ dataDirectory }) => dataDirectory).join(', ');
  throw new WorkError(
    'unusable',
    found.length === 0
      ? `There is no data of a member below ${dataDir}.`
      : `There is data of ${found.length} members below ${dataDir}, so the source is ambiguous: ${directories}.`,
  );
}
