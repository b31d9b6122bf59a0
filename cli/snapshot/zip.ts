import { crc32, createInflateRaw } from 'node:zlib';
import yauzl, { type Entry, type ZipFile } from 'yauzl';
import { listed } from '../../contracts/api/amounts.ts';
import { isBolt } from '../../contracts/bolt/meta.ts';
import { invalidSnapshot, TruncatedArchive } from './errors.ts';
import type { SnapshotSource } from './source.ts';
import { ChunkReader, through } from './streams.ts';

/*
 * k3s writes a zip archive with one deflated file (`compressSnapshot` in k3s-io/k3s, pkg/etcd/snapshot.go). yauzl reads
 * the central directory, including zip64. It does not verify CRCs, so this file does.
 */
const [stored, deflated] = [0, 8];
/** Every file is probed, and in S3 each probe costs several requests. */
const maxEntries = 1000;

/** Yields the content of the only snapshot or etcd database in a zip archive. Other files in it are ignored. */
export async function* unpackZip(source: SnapshotSource): AsyncGenerator<Buffer> {
  const zip = await openZip(source);
  const entry = await findSnapshot(source, zip);
  let checksum = 0;
  for await (const chunk of contentOf(source, zip, entry)) {
    checksum = crc32(chunk, checksum);
    yield chunk;
  }
  if (checksum !== entry.crc32) throw new Error(`the checksum of ${nameOf(entry)} does not match`);
}

async function openZip(source: SnapshotSource): Promise<ZipFile> {
  const reader = new (class extends yauzl.RandomAccessReader {
    override read(
      into: Buffer,
      at: number,
      length: number,
      position: number,
      done: (error: Error | null) => void,
    ) {
      source.at(position, length).then((bytes) => {
        bytes.copy(into, at);
        done(bytes.length < length ? new TruncatedArchive() : null);
      }, done);
    }
  })();
  // Without `decodeStrings`, yauzl accepts any file name. Names are only shown, never used as paths.
  return yauzl
    .fromRandomAccessReaderPromise(reader, source.bytes, { autoClose: false, decodeStrings: false })
    .catch((error: Error) => {
      // The directory is the last part of an archive.
      throw /central directory record signature not found/i.test(error.message)
        ? new TruncatedArchive()
        : error;
    });
}

async function findSnapshot(source: SnapshotSource, zip: ZipFile): Promise<Entry> {
  if (zip.entryCount > maxEntries) {
    throw invalidSnapshot(
      source,
      `is a zip archive of ${zip.entryCount} files. Unpack the snapshot and name that file.`,
    );
  }
  const files: Entry[] = [];
  for await (const entry of zip.eachEntry()) if (!nameOf(entry).endsWith('/')) files.push(entry);
  const snapshots: Entry[] = [];
  for (const entry of files.filter(isReadable)) {
    const reader = new ChunkReader(contentOf(source, zip, entry));
    if (isBolt(await reader.read(512).finally(() => reader.close()))) snapshots.push(entry);
  }
  if (snapshots.length === 1) return snapshots[0]!;
  if (snapshots.length > 1) {
    throw invalidSnapshot(
      source,
      `is a zip archive with ${snapshots.length} snapshots (${listOf(snapshots)}). Unpack the one you want and name that file.`,
    );
  }
  const unreadable = files.find((entry) => !isReadable(entry));
  if (unreadable !== undefined) {
    const how = unreadable.isEncrypted() ? 'encrypted' : 'compressed with a method other than deflate';
    throw invalidSnapshot(
      source,
      `is a zip archive in which ${nameOf(unreadable)} is ${how}. Unpack it first.`,
    );
  }
  const content = files.length === 0 ? 'it is empty' : `it contains ${listOf(files)}`;
  throw invalidSnapshot(source, `is a zip archive without an etcd snapshot: ${content}.`);
}

async function* contentOf(source: SnapshotSource, zip: ZipFile, entry: Entry): AsyncGenerator<Buffer> {
  if (entry.compressedSize === 0) return;
  const { fileDataStart: start } = await zip.readLocalFileHeaderPromise(entry, { minimal: true });
  const raw = source.stream({ start, end: start + entry.compressedSize });
  yield* entry.compressionMethod === stored ? raw : through(raw, createInflateRaw({ chunkSize: 128 * 1024 }));
}

const isReadable = (entry: Entry): boolean =>
  !entry.isEncrypted() && [stored, deflated].includes(entry.compressionMethod);

const nameOf = (entry: Entry): string => entry.fileNameRaw.toString();

const listOf = (entries: readonly Entry[]): string => listed(entries.map(nameOf));
