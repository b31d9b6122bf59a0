import { createWriteStream } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import { ControlPlaneError, messageOf } from '../lib/errors.ts';
import { noteBuffer } from '../lib/garbage.ts';
import type { S3Client } from '../s3/client.ts';
import type { RestoreOrder } from '../wire/join.ts';
import { TrailingHash } from './trailing-hash.ts';

export async function spaceOf(directory: string): Promise<{ totalBytes: number; freeBytes: number }> {
  const { blocks, bavail, bsize } = await statfs(directory);
  return { totalBytes: blocks * bsize, freeBytes: bavail * bsize };
}

export interface DownloadOptions {
  readonly s3: Pick<S3Client, 'get'>;
  readonly disk: { space(): ReturnType<typeof spaceOf> };
  readonly onBytes?: (bytes: number) => void;
}

/** The file is not the requested snapshot, or etcd does not accept it. More than a few retries do not help. */
export class WrongSnapshotError extends ControlPlaneError {}

/** The snapshot and the restored data directory are on the disk at the same time, and etcd needs space for its WAL. */
const spaceFactor = 2;

export const walBytes = 256 * 1024 * 1024;

/**
 * This many bytes may be buffered for the disk. With Node's default of 16 KiB, the download and the disk writes would
 * wait for each other.
 */
const aheadBytes = 1024 * 1024;

/** @throws WrongSnapshotError when it is not the requested snapshot, S3Error, ControlPlaneError `no-room` */
export async function download(
  order: Pick<RestoreOrder, 'bucket' | 'key' | 'sha256'>,
  file: string,
  { s3, disk, onBytes }: DownloadOptions,
  signal: AbortSignal,
): Promise<void> {
  const { size, body } = await s3.get(order);
  const { freeBytes } = await disk.space();
  const needed = size * spaceFactor + walBytes;
  if (freeBytes < needed) {
    body.destroy();
    throw new ControlPlaneError(
      'no-room',
      `The snapshot of ${size} bytes needs ${needed} bytes of free disk to be restored, and there are ${freeBytes}: give the tenant more storage.`,
    );
  }
  const hash = new TrailingHash();
  await pipeline(
    body,
    async function* (source: AsyncIterable<Buffer>) {
      for await (const chunk of source) {
        hash.update(chunk);
        noteBuffer(chunk.length);
        onBytes?.(hash.bytes);
        yield chunk;
      }
    },
    createWriteStream(file, { mode: 0o600, highWaterMark: aheadBytes }),
    { signal },
  );
  const found = hash.sha256;
  if (found !== order.sha256) {
    throw new WrongSnapshotError(
      'altered-snapshot',
      `The snapshot ${order.key} has SHA-256 ${found}, but ${order.sha256} was ordered: it was altered, or is a different snapshot.`,
    );
  }
  // The order of an import has the SHA-256 that its caller computed, possibly of a file that was already damaged.
  try {
    hash.finish();
  } catch (cause) {
    throw new WrongSnapshotError('altered-snapshot', `${order.key}: ${messageOf(cause)}`, { cause });
  }
}
