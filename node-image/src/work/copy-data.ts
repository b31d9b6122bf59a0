import { createReadStream, createWriteStream } from 'node:fs';
import { mkdir, readdir, stat } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { pipeline } from 'node:stream/promises';

/**
 * Files that etcd never reads at its start, and that can each be as large as the database: the preallocated next log
 * file (`<n>.tmp`), an unfinished defragmentation (`db.tmp.<n>`), a database that was partly received from the leader
 * (`tmp<n>`), and files that etcd has set aside (`.broken`).
 */
const unneeded = /\.tmp(\.\d+)?$|^tmp\d+$|\.broken$/;
const chunkBytes = 4 << 20;

/** Copies what etcd needs from a data directory. On a volume that is still loading its snapshot, this takes minutes. */
export async function copyData(
  from: string,
  to: string,
  onBytes: (bytes: number, totalBytes: number) => void,
  signal: AbortSignal,
): Promise<void> {
  const [files, totalBytes] = await Promise.all([neededFiles(from), sizeOfData(from)]);
  let bytes = 0;
  async function* counted(chunks: AsyncIterable<Buffer>) {
    for await (const chunk of chunks) {
      bytes += chunk.length;
      onBytes(bytes, totalBytes);
      yield chunk;
    }
  }
  for (const file of files) {
    const target = join(to, relative(from, file));
    await mkdir(dirname(target), { recursive: true, mode: 0o700 });
    const source = createReadStream(file, { highWaterMark: chunkBytes });
    await pipeline(source, counted, createWriteStream(target, { mode: 0o600 }), { signal });
  }
}

/** The number of bytes that `copyData` copies. */
export async function sizeOfData(directory: string): Promise<number> {
  const files = await neededFiles(directory);
  const sizes = await Promise.all(files.map(async (file) => (await stat(file)).size));
  return sizes.reduce((sum, size) => sum + size, 0);
}

async function neededFiles(directory: string): Promise<string[]> {
  return (await readdir(directory, { recursive: true, withFileTypes: true }))
    .filter((entry) => entry.isFile() && !unneeded.test(entry.name))
    .map(({ parentPath, name }) => join(parentPath, name));
}
