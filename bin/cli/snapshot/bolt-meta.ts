/*
 * The two meta pages at the start of a bbolt file (etcd-io/bbolt: internal/common/meta.go, `DB.meta` in db.go). After
 * the 16 bytes of page header, little endian: magic u32, version u32, page size u32, flags u32, root page u64,
 * sequence u64, freelist page u64, high-water mark u64, transaction id u64, and the FNV-1a of these fields, u64.
 */
const offsets = {
  magic: 16,
  version: 20,
  pageSize: 24,
  root: 32,
  pages: 56,
  txid: 64,
  checksum: 72,
  end: 80,
};
const [boltMagic, boltVersion, metaPageFlag] = [0xed0cdaed, 2, 0x04];
const pageSizes = [1024, 2048, 4096, 8192, 16_384, 32_768, 65_536];

/** This many bytes from the start of a file contain both meta pages, whatever the page size. */
export const metaPagesBytes = 2 * 65_536;

export interface BoltMeta {
  readonly pageSize: number;
  readonly rootPage: number;
  /** The high-water mark. The file may be longer, because bbolt grows it ahead of need. */
  readonly pages: number;
  readonly txid: bigint;
  readonly raw: Buffer;
}

/** The valid meta page with the higher transaction id; undefined if both are damaged. */
export function currentMeta(start: Buffer): BoltMeta | undefined {
  const first = metaAt(start, 0);
  // If the first page is damaged, its page size cannot be trusted to locate the second.
  const second = (first === undefined ? pageSizes : [first.pageSize])
    .map((offset) => metaAt(start, offset))
    .find((meta) => meta !== undefined);
  return second !== undefined && (first === undefined || second.txid > first.txid) ? second : first;
}

/** Both meta pages as `Tx.WriteTo` writes them into a snapshot: page 0 is current, page 1 is one transaction older. */
export function snapshotMetaPages({ pageSize, txid, raw }: BoltMeta): Buffer {
  const pages = [0n, 1n].map((id) => {
    const page = Buffer.alloc(pageSize);
    raw.copy(page, offsets.magic, offsets.magic);
    page.writeBigUInt64LE(id, 0);
    page.writeUInt16LE(metaPageFlag, 8);
    page.writeBigUInt64LE(txid > 0n ? txid - id : 0n, offsets.txid);
    page.writeBigUInt64LE(checksumOf(page), offsets.checksum);
    return page;
  });
  return Buffer.concat(pages);
}

function metaAt(start: Buffer, offset: number): BoltMeta | undefined {
  const raw = start.subarray(offset, offset + offsets.end);
  const isValid =
    raw.length === offsets.end &&
    raw.readUInt32LE(offsets.magic) === boltMagic &&
    raw.readUInt32LE(offsets.version) === boltVersion &&
    pageSizes.includes(raw.readUInt32LE(offsets.pageSize)) &&
    raw.readBigUInt64LE(offsets.checksum) === checksumOf(raw);
  if (!isValid) return undefined;
  return {
    pageSize: raw.readUInt32LE(offsets.pageSize),
    rootPage: Number(raw.readBigUInt64LE(offsets.root)),
    pages: Number(raw.readBigUInt64LE(offsets.pages)),
    txid: raw.readBigUInt64LE(offsets.txid),
    raw,
  };
}

/** FNV-1a, 64 bits. */
function checksumOf(page: Buffer): bigint {
  let hash = 0xcbf29ce484222325n;
  for (const byte of page.subarray(offsets.magic, offsets.checksum)) {
    hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  }
  return hash;
}
