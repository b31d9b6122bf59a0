import { closeSync, openSync, readSync } from 'node:fs';
import {
  BoltFormatError,
  bucketBytes,
  bucketFlag,
  elementBytes,
  headerBytes,
  magic,
  metaAt,
  metaChecksum,
  pageFlags,
  readU64,
} from './format.ts';

export interface Entry {
  readonly key: Buffer;
  readonly value: Buffer;
}

/** Stops the walk through a damaged file whose pages form a loop. */
const maxDepth = 64;

/**
 * Reads the buckets of an etcd snapshot in key order, with one node per tree level in memory. It also reads the
 * database of a stopped etcd. All methods throw BoltFormatError for a malformed file.
 */
export class BoltReader {
  readonly #fd: number;
  readonly #pageSize: number;
  readonly #pages: number;
  readonly #buckets = new Map<string, Buffer>();

  readonly #reads: { readonly buffer: Buffer; readonly offset: number }[] | undefined;

  /** @param options.notesOffsets keeps every page that is read, for `offsetOf` */
  constructor(file: string, { notesOffsets = false } = {}) {
    this.#reads = notesOffsets ? [] : undefined;
    this.#fd = openSync(file, 'r');
    try {
      const first = this.#meta(0);
      if (first === undefined) throw new BoltFormatError('it does not begin with a valid meta page');
      this.#pageSize = first.readUInt32LE(metaAt.pageSize);
      // The valid meta page with the later transaction is the current one (`DB.meta` in bbolt's db.go).
      const second = this.#meta(this.#pageSize) ?? first;
      const meta = readU64(second, metaAt.transaction) > readU64(first, metaAt.transaction) ? second : first;
      this.#pages = readU64(meta, metaAt.pages);
      for (const { key, value } of this.#walk(this.#node(readU64(meta, metaAt.root)), bucketFlag, 0)) {
        this.#buckets.set(key.toString('latin1'), value);
      }
    } catch (error) {
      this.close();
      throw error;
    }
  }

  get bucketNames(): string[] {
    return [...this.#buckets.keys()];
  }

  /** A bucket that does not exist has no entries. */
  entries(name: string): Generator<Entry> {
    return this.#entries(name, false);
  }

  /** The entry with the highest key. Only the pages on the path to it are read. */
  lastEntry(name: string): Entry | undefined {
    return this.#entries(name, true).next().value;
  }

  /** Where a key or value that this reader has returned lies in the file. */
  offsetOf(part: Buffer): number {
    const startIn = (page: Buffer): number =>
      page.buffer === part.buffer ? part.byteOffset - page.byteOffset : -1;
    const read = this.#reads?.find(({ buffer }) => startIn(buffer) >= 0 && startIn(buffer) < buffer.length);
    if (read === undefined) throw new Error('The offset of this entry was not noted.');
    return read.offset + startIn(read.buffer);
  }

  close(): void {
    closeSync(this.#fd);
  }

  *#entries(name: string, backwards: boolean): Generator<Entry, undefined> {
    const bucket = this.#buckets.get(name);
    if (bucket === undefined) return;
    const root = readU64(bucket, 0);
    yield* this.#walk(root === 0 ? bucket.subarray(bucketBytes) : this.#node(root), 0, 0, backwards);
  }

  /** @param flags of every leaf element: etcd has buckets only in the root bucket, and nothing else there */
  *#walk(node: Buffer, flags: number, depth: number, backwards = false): Generator<Entry> {
    const kind = node.length < headerBytes ? 0 : node.readUInt16LE(8);
    if (kind !== pageFlags.leaf && kind !== pageFlags.branch) {
      throw new BoltFormatError('a page of a tree is neither a branch nor a leaf');
    }
    const end = headerBytes + node.readUInt16LE(10) * elementBytes;
    if (end > node.length || depth > maxDepth) throw new BoltFormatError('a tree is malformed');
    for (let offset = 0; headerBytes + offset < end; offset += elementBytes) {
      const at = backwards ? end - elementBytes - offset : headerBytes + offset;
      if (kind === pageFlags.branch) {
        yield* this.#walk(this.#node(readU64(node, at + 8)), flags, depth + 1, backwards);
        continue;
      }
      const keyAt = at + node.readUInt32LE(at + 4);
      const valueAt = keyAt + node.readUInt32LE(at + 8);
      const valueEnd = valueAt + node.readUInt32LE(at + 12);
      if (valueEnd > node.length || node.readUInt32LE(at) !== flags) {
        throw new BoltFormatError('a leaf is malformed');
      }
      yield { key: node.subarray(keyAt, valueAt), value: node.subarray(valueAt, valueEnd) };
    }
  }

  #meta(offset: number): Buffer | undefined {
    const page = this.#read(offset, metaAt.end);
    const isValid =
      page.readUInt32LE(metaAt.magic) === magic &&
      page.readBigUInt64LE(metaAt.checksum) === metaChecksum(page);
    return isValid ? page : undefined;
  }

  #node(id: number): Buffer {
    const first = this.#read(id * this.#pageSize, this.#pageSize);
    const pages = first.readUInt32LE(12) + 1;
    if (readU64(first, 0) !== id || id + pages > this.#pages) {
      throw new BoltFormatError(`page ${id} is malformed`);
    }
    return pages === 1 ? first : this.#read(id * this.#pageSize, pages * this.#pageSize);
  }

  #read(offset: number, length: number): Buffer {
    const buffer = Buffer.allocUnsafe(length);
    if (readSync(this.#fd, buffer, 0, length, offset) < length) throw new BoltFormatError('it is truncated');
    this.#reads?.push({ buffer, offset });
    return buffer;
  }
}
