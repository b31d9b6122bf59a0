import { Readable } from 'node:stream';
import type { XXHashAPI } from 'xxhash-wasm';
import { zstd } from '../../contracts/delta/zstd.ts';
import { TruncatedArchive } from './errors.ts';
import { ChunkReader, through } from './streams.ts';

/*
 * Zstandard frames (RFC 8878, section 3.1). A file is a series of frames. A frame is a header, blocks of at most
 * 128 KiB and an optional checksum. This file finds the frame boundaries itself, so that truncated files and files with
 * several frames (pzstd writes those) are treated the same by both decoders.
 */
const frameMagic = 0xfd2fb528;
const checksumFlag = 0x04;
const singleSegmentFlag = 0x20;
const runLengthBlock = 1;
const maxBlockBytes = 128 * 1024;

const isSkippable = (magic: number): boolean => magic >>> 4 === 0x184d2a5;

export const isZstd = (start: Buffer): boolean =>
  start.length >= 4 && (start.readUInt32LE(0) === frameMagic || isSkippable(start.readUInt32LE(0)));

/** Decompresses a zstd stream and verifies its checksums. */
export async function* unpackZstd(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const reader = new ChunkReader(chunks);
  // node:zlib has zstd since Node 22.15.
  const decode = typeof zstd.createZstdDecompress === 'function' ? decodeNatively : decodeInJavaScript;
  try {
    for (let magic = await reader.read(4); magic.length > 0; magic = await reader.read(4)) {
      if (magic.length < 4) throw new TruncatedArchive();
      if (isSkippable(magic.readUInt32LE(0))) await skipFrame(reader);
      else if (magic.readUInt32LE(0) === frameMagic) yield* decode(frameParts(reader, magic));
      else throw new Error('unexpected bytes after a frame');
    }
  } finally {
    await reader.close();
  }
}

/** The same for data in memory. */
export async function unpackZstdBuffer(packed: Buffer, maxBytes = Number.POSITIVE_INFINITY): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of unpackZstd(Readable.from([packed]))) {
    bytes += chunk.length;
    if (bytes > maxBytes) throw new Error(`the content is larger than ${maxBytes} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

async function exactly(reader: ChunkReader, length: number): Promise<Buffer> {
  const bytes = await reader.read(length);
  if (bytes.length < length) throw new TruncatedArchive();
  return bytes;
}

async function skipFrame(reader: ChunkReader): Promise<void> {
  for (let left = (await exactly(reader, 4)).readUInt32LE(0); left > 0; left -= maxBlockBytes) {
    await exactly(reader, Math.min(left, maxBlockBytes));
  }
}

/** Yields the header, each block, and then the checksum. The last part is empty if the frame has no checksum. */
async function* frameParts(reader: ChunkReader, magic: Buffer): AsyncGenerator<Buffer> {
  const descriptor = await exactly(reader, 1);
  const flags = descriptor[0]!;
  const isSingleSegment = (flags & singleSegmentFlag) !== 0;
  const windowBytes = isSingleSegment ? 0 : 1;
  const dictionaryBytes = [0, 1, 2, 4][flags & 3]!;
  const sizeBytes = [isSingleSegment ? 1 : 0, 2, 4, 8][flags >> 6]!;
  yield Buffer.concat([magic, descriptor, await exactly(reader, windowBytes + dictionaryBytes + sizeBytes)]);
  for (let isLast = false; !isLast; ) {
    const header = await exactly(reader, 3);
    const bits = header.readUIntLE(0, 3);
    const size = bits >> 3;
    if (size > maxBlockBytes) throw new Error('a block is too large');
    isLast = (bits & 1) === 1;
    yield Buffer.concat([header, await exactly(reader, ((bits >> 1) & 3) === runLengthBlock ? 1 : size)]);
  }
  yield await exactly(reader, flags & checksumFlag ? 4 : 0);
}

async function* decodeNatively(parts: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  // 31 admits everything that `zstd --long` can write.
  const params = { [zstd.constants.ZSTD_d_windowLogMax]: 31 };
  yield* through(parts, zstd.createZstdDecompress({ params, chunkSize: maxBlockBytes }));
}

let hashes: Promise<XXHashAPI> | undefined;

/** fzstd ignores the frame's checksum, which is the low 32 bits of the XXH64 of the content. */
async function* decodeInJavaScript(parts: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const [{ Decompress }, { default: xxhash }] = await Promise.all([import('fzstd'), import('xxhash-wasm')]);
  hashes ??= xxhash();
  const hash = (await hashes).create64();
  const decoded: Buffer[] = [];
  const decoder = new Decompress((block) => decoded.push(Buffer.from(block)));
  function* drain(): Generator<Buffer> {
    for (const block of decoded.splice(0)) {
      hash.update(block);
      yield block;
    }
  }
  let last: Buffer = Buffer.alloc(0);
  // One block at a time, so a small input cannot fill the memory.
  for await (const part of parts) {
    decoder.push(part);
    yield* drain();
    last = part;
  }
  decoder.push(new Uint8Array(0), true);
  yield* drain();
  if (last.length > 0 && last.readUInt32LE(0) !== Number(hash.digest() & 0xffffffffn)) {
    throw new Error('the checksum does not match');
  }
}
