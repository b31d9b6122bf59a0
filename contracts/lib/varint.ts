// Numbers as protobuf and the deltas encode them: seven bits in each byte, the lowest first. The high bit of a byte says
// that another one follows (https://protobuf.dev/programming-guides/encoding/).

/**
 * A number if it has at most 49 bits, else a bigint. Without V8's JIT, arithmetic with BigInt took half of the CPU time of
 * shipping small changes.
 */
export type Varint = number | bigint;

export const maxVarintBytes = 10;

/** @param value not negative @returns the offset after it */
export function putVarint(out: Uint8Array, from: number, value: Varint): number {
  let at = from;
  let rest = value;
  if (typeof rest === 'number')
    for (; rest > 0x7f; rest = Math.floor(rest / 0x80)) out[at++] = (rest % 0x80) | 0x80;
  else for (; rest > 0x7fn; rest >>= 7n) out[at++] = Number(rest & 0x7fn) | 0x80;
  out[at++] = Number(rest);
  return at;
}

export function encodeVarint(value: Varint): Buffer {
  const out = Buffer.allocUnsafe(maxVarintBytes);
  return out.subarray(0, putVarint(out, 0, value));
}

/** The unit of the seventh byte. */
const lastExactUnit = 2 ** 42;

/** A position in a buffer, from which varints are read without allocating. */
export class VarintReader {
  readonly input: Buffer;
  at: number;

  constructor(input: Buffer, at = 0) {
    this.input = input;
    this.at = at;
  }

  /** @returns undefined if the input ends in the middle of it, and Infinity if it has more than 64 bits */
  varint(): Varint | undefined {
    let value = 0;
    for (let unit = 1; unit <= lastExactUnit; unit *= 0x80) {
      const byte = this.input[this.at++];
      if (byte === undefined) return undefined;
      value += (byte & 0x7f) * unit;
      if (byte < 0x80) return value;
    }
    let large = BigInt(value);
    for (let shift = 49n; shift < 70n; shift += 7n) {
      const byte = this.input[this.at++];
      if (byte === undefined) return undefined;
      large |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return large;
    }
    return Number.POSITIVE_INFINITY;
  }
}
