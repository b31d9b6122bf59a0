import {
  bucketBytes,
  elementBytes,
  headerBytes,
  magic,
  metaAt,
  pageFlags,
  readU64,
} from '../../contracts/bolt/format.ts';
import type { SnapshotSource } from './source.ts';

/** Ends the search in a damaged file whose pages form a loop. */
const deepest = 64;
const longestRunBytes = 64 * 1024 * 1024;

export const isBolt = (start: Buffer): boolean =>
  start.length >= 96 && start.readUInt32LE(metaAt.magic) === magic;

/** The value of a key in a bucket of the file; undefined when there is none, or what is there cannot be read. */
export async function boltValue(
  source: Pick<SnapshotSource, 'at'>,
  bucket: string,
  key: string,
): Promise<Buffer | undefined> {
  const start = await source.at(0, 96);
  if (!isBolt(start)) return undefined;
  const pageSize = start.readUInt32LE(metaAt.pageSize);
  const page = (id: number) => pageOf(source, pageSize, id);
  const found = await search(await page(readU64(start, metaAt.root)), Buffer.from(bucket), page);
  if (found === undefined || found.length < bucketBytes) return undefined;
  const root = readU64(found, 0);
  const top = root === 0 ? found.subarray(bucketBytes) : await page(root);
  return await search(top, Buffer.from(key), page);
}

async function search(
  from: Buffer,
  key: Buffer,
  page: (id: number) => Promise<Buffer>,
): Promise<Buffer | undefined> {
  let here = from;
  for (let depth = 0; depth < deepest && here.length >= headerBytes; depth += 1) {
    const flags = here.readUInt16LE(8);
    const elements = Array.from({ length: here.readUInt16LE(10) }, (_, n) => headerBytes + n * elementBytes);
    if (elements.length === 0 || elements.at(-1)! + elementBytes > here.length) return undefined;
    if (flags === pageFlags.leaf) {
      const element = elements.find((at) => leafKey(here, at).equals(key));
      if (element === undefined) return undefined;
      const value = element + here.readUInt32LE(element + 4) + here.readUInt32LE(element + 8);
      return here.subarray(value, value + here.readUInt32LE(element + 12));
    }
    if (flags !== pageFlags.branch) return undefined;
    // The last child whose first key is not after `key`.
    const child = elements.findLast((at) => branchKey(here, at).compare(key) <= 0) ?? elements[0]!;
    here = await page(readU64(here, child + 8));
  }
  return undefined;
}

async function pageOf(source: Pick<SnapshotSource, 'at'>, pageSize: number, id: number): Promise<Buffer> {
  const first = await source.at(id * pageSize, pageSize);
  const overflow = first.length < headerBytes ? 0 : first.readUInt32LE(12);
  const run = (overflow + 1) * pageSize;
  return overflow === 0 || run > longestRunBytes ? first : await source.at(id * pageSize, run);
}

const cut = (page: Buffer, from: number, length: number): Buffer => page.subarray(from, from + length);
const leafKey = (page: Buffer, at: number): Buffer =>
  cut(page, at + page.readUInt32LE(at + 4), page.readUInt32LE(at + 8));
const branchKey = (page: Buffer, at: number): Buffer =>
  cut(page, at + page.readUInt32LE(at), page.readUInt32LE(at + 4));
