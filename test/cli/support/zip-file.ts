import { crc32, deflateRawSync } from 'node:zlib';

const fields = (...values: readonly (readonly [bytes: 2 | 4 | 8, value: number])[]): Buffer =>
  Buffer.concat(
    values.map(([bytes, value]) => {
      const field = Buffer.alloc(8);
      field.writeBigUInt64LE(BigInt(value));
      return field.subarray(0, bytes);
    }),
  );

/**
 * A zip archive laid out as Go's archive/zip writes it for k3s: the local header has no sizes, and a data descriptor
 * follows the content (PKWARE's APPNOTE, section 4.3).
 */
export function zipFile(
  files: Readonly<Record<string, Buffer | string>>,
  { zip64 = false, method = 8, encrypted = false } = {},
): Buffer {
  const parts: Buffer[] = [];
  const directory: Buffer[] = [];
  const narrow = (value: number) => (zip64 ? 0xffffffff : value);
  for (const [path, text] of Object.entries(files)) {
    const [name, content, offset] = [Buffer.from(path), Buffer.from(text), Buffer.concat(parts).length];
    const packed = method === 8 ? deflateRawSync(content) : content;
    const common = fields([2, zip64 ? 45 : 20], [2, encrypted ? 9 : 8], [2, method], [4, 0]);
    const wide = zip64 ? 8 : 4;
    const extra = zip64
      ? fields([2, 1], [2, 24], [8, content.length], [8, packed.length], [8, offset])
      : Buffer.alloc(0);
    parts.push(
      fields([4, 0x04034b50]),
      common,
      Buffer.alloc(12),
      fields([2, name.length], [2, 0]),
      name,
      packed,
    );
    parts.push(fields([4, 0x08074b50], [4, crc32(content)], [wide, packed.length], [wide, content.length]));
    directory.push(fields([4, 0x02014b50], [2, 45]), common);
    directory.push(fields([4, crc32(content)], [4, narrow(packed.length)], [4, narrow(content.length)]));
    directory.push(
      fields([2, name.length], [2, extra.length]),
      Buffer.alloc(10),
      fields([4, narrow(offset)]),
      name,
      extra,
    );
  }
  const [count, start, size] = [
    Object.keys(files).length,
    Buffer.concat(parts).length,
    Buffer.concat(directory).length,
  ];
  const end64 = [
    fields([4, 0x06064b50], [8, 44], [2, 45], [2, 45], [8, 0], [8, count], [8, count], [8, size], [8, start]),
    fields([4, 0x07064b50], [4, 0], [8, start + size], [4, 1]),
  ];
  const entries = zip64 ? 0xffff : count;
  const end = fields(
    [4, 0x06054b50],
    [4, 0],
    [2, entries],
    [2, entries],
    [4, narrow(size)],
    [4, narrow(start)],
    [2, 0],
  );
  return Buffer.concat([...parts, ...directory, ...(zip64 ? end64 : []), end]);
}
