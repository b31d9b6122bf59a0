/** The Castagnoli polynomial, reversed. Node's `zlib.crc32` has only the IEEE polynomial. */
const polynomial = 0x82f63b78;

const table = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit += 1) crc = (crc >>> 1) ^ (crc & 1 ? polynomial : 0);
  return crc;
});

/** Continues a CRC-32C over more data, like `crc32.Update` in Go. */
export function crc32c(previous: number, data: Uint8Array): number {
  const { length } = data;
  let crc = ~previous;
  for (let at = 0; at < length; at += 1) crc = table[(crc ^ data[at]!) & 0xff]! ^ (crc >>> 8);
  return ~crc >>> 0;
}
