/** The Castagnoli polynomial, reversed. Node's `zlib.crc32` has only the IEEE polynomial. */
const polynomial = 0x82f63b78;

/** Eight tables of 256 entries. Table n has the CRC of a byte that is followed by n zero bytes ("slicing-by-8"). */
const tables = Int32Array.from({ length: 8 * 256 }, (_, index) => {
  let crc = index & 0xff;
  for (let bits = 8 * (1 + (index >> 8)); bits > 0; bits -= 1) crc = (crc >>> 1) ^ (crc & 1 ? polynomial : 0);
  return crc;
});

/** Continues a CRC-32C over more data, like `crc32.Update` in Go. */
export function crc32c(previous: number, data: Uint8Array): number {
  const { length } = data;
  let crc = ~previous;
  let at = 0;
  for (; at + 8 <= length; at += 8) {
    crc =
      tables[0x700 | ((crc & 0xff) ^ data[at]!)]! ^
      tables[0x600 | (((crc >>> 8) & 0xff) ^ data[at + 1]!)]! ^
      tables[0x500 | (((crc >>> 16) & 0xff) ^ data[at + 2]!)]! ^
      tables[0x400 | ((crc >>> 24) ^ data[at + 3]!)]! ^
      tables[0x300 | data[at + 4]!]! ^
      tables[0x200 | data[at + 5]!]! ^
      tables[0x100 | data[at + 6]!]! ^
      tables[data[at + 7]!]!;
  }
  for (; at < length; at += 1) crc = tables[(crc ^ data[at]!) & 0xff]! ^ (crc >>> 8);
  return ~crc >>> 0;
}
