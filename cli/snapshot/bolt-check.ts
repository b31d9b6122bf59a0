import {
  bucketBytes,
  bucketFlag,
  elementBytes,
  headerBytes,
  pageFlags,
  readU64,
} from '../../contracts/bolt/format.ts';
import type { BoltMeta } from './bolt-meta.ts';

/** A page to visit, and the range that its parent allows for its keys: `from` is included, `before` is not. */
interface Visit {
  readonly id: number;
  readonly from?: Buffer | undefined;
  readonly before?: Buffer | undefined;
}

/**
 * Walks every bucket of a bbolt file, with the checks of `Tx.Check` (etcd-io/bbolt, tx_check.go): each page is in the
 * file, has a valid type, is referenced once and has its keys in order. This finds most copies that were taken while
 * etcd was writing. It cannot find altered values.
 * @returns the id of the first inconsistent page, or undefined
 */
export function firstBadPage(
  { pageSize, pages, rootPage }: BoltMeta,
  read: (offset: number, length: number) => Buffer,
): number | undefined {
  const seen = new Uint8Array(pages);
  const queue: Visit[] = [{ id: rootPage }];
  for (let visit = queue.pop(); visit !== undefined; visit = queue.pop()) {
    const { id } = visit;
    if (id < 2 || id >= pages) return id;
    const first = read(id * pageSize, pageSize);
    const end = id + 1 + first.readUInt32LE(12);
    if (readU64(first, 0) !== id || end > pages || seen.subarray(id, end).includes(1)) return id;
    seen.fill(1, id, end);
    const page = end === id + 1 ? first : read(id * pageSize, (end - id) * pageSize);
    if (!checkPage(page, visit, queue)) return id;
  }
  return undefined;
}

/** Checks the elements of one page and adds the pages that they point to to the queue. */
function checkPage(page: Buffer, { from, before }: Omit<Visit, 'id'>, queue: Visit[]): boolean {
  const elements = elementsOf(page);
  if (elements === undefined) return false;
  for (const [n, { key, child, bucket }] of elements.entries()) {
    const next = elements[n + 1]?.key ?? before;
    if ((n === 0 && from !== undefined && key.compare(from) < 0) || (next && key.compare(next) >= 0))
      return false;
    if (child !== undefined) queue.push({ id: child, from: key, before: next });
    if (bucket !== undefined && !checkBucket(bucket, queue)) return false;
  }
  return true;
}

function checkBucket(bucket: Buffer, queue: Visit[]): boolean {
  if (bucket.length < bucketBytes) return false;
  const root = readU64(bucket, 0);
  if (root === 0) return checkPage(bucket.subarray(bucketBytes), {}, queue);
  queue.push({ id: root });
  return true;
}

interface Element {
  readonly key: Buffer;
  readonly child?: number;
  readonly bucket?: Buffer;
}

/** Undefined if the page is neither a branch nor a leaf, or if an element reaches beyond it. */
function elementsOf(page: Buffer): Element[] | undefined {
  if (page.length < headerBytes) return undefined;
  const [flags, count] = [page.readUInt16LE(8), page.readUInt16LE(10)];
  const isBranch = flags === pageFlags.branch && count > 0;
  if ((!isBranch && flags !== pageFlags.leaf) || headerBytes + count * elementBytes > page.length)
    return undefined;
  const elements: Element[] = [];
  for (let n = 0; n < count; n += 1) {
    const at = headerBytes + n * elementBytes;
    const keyAt = at + page.readUInt32LE(isBranch ? at : at + 4);
    const keyEnd = keyAt + page.readUInt32LE(isBranch ? at + 4 : at + 8);
    const end = isBranch ? keyEnd : keyEnd + page.readUInt32LE(at + 12);
    if (end > page.length) return undefined;
    const key = page.subarray(keyAt, keyEnd);
    if (isBranch) elements.push({ key, child: readU64(page, at + 8) });
    else
      elements.push(
        page.readUInt32LE(at) & bucketFlag ? { key, bucket: page.subarray(keyEnd, end) } : { key },
      );
  }
  return elements;
}
