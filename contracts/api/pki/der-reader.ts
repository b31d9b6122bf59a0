/** DER that Go's `cryptobyte` refuses. OpenSSL and @peculiar/x509 also accept BER, so they cannot tell. */
export class MalformedDer extends Error {}

export const tags = {
  boolean: 0x01,
  integer: 0x02,
  bits: 0x03,
  octets: 0x04,
  oid: 0x06,
  sequence: 0x30,
  set: 0x31,
} as const;

export function must(holds: boolean): asserts holds {
  if (!holds) throw new MalformedDer();
}

/** Reads elements one after the other, as golang.org/x/crypto/cryptobyte does. All methods throw MalformedDer. */
export class DerReader {
  /** What has not been read yet. */
  bytes: Buffer;

  constructor(bytes: Buffer) {
    this.bytes = bytes;
  }

  get isEmpty(): boolean {
    return this.bytes.length === 0;
  }

  any(): { tag: number; content: Buffer } {
    const { bytes } = this;
    must(bytes.length >= 2 && (bytes[0]! & 0x1f) !== 0x1f);
    const lengthBytes = bytes[1]! < 0x80 ? 0 : bytes[1]! & 0x7f;
    const start = 2 + lengthBytes;
    must(bytes[1] !== 0x80 && lengthBytes <= 4 && start <= bytes.length);
    const length = lengthBytes === 0 ? bytes[1]! : bytes.readUIntBE(2, lengthBytes);
    must((lengthBytes === 0 || (length >= 0x80 && bytes[2] !== 0)) && start + length <= bytes.length);
    this.bytes = bytes.subarray(start + length);
    return { tag: bytes[0]!, content: bytes.subarray(start, start + length) };
  }

  read(wanted: number): DerReader {
    const { tag, content } = this.any();
    must(tag === wanted);
    return new DerReader(content);
  }

  has(tag: number): boolean {
    return this.bytes[0] === tag;
  }

  optional(tag: number): DerReader | undefined {
    return this.has(tag) ? this.read(tag) : undefined;
  }

  /** All remaining elements, which must have this tag. */
  all(tag: number): DerReader[] {
    const elements = [];
    while (!this.isEmpty) elements.push(this.read(tag));
    return elements;
  }

  boolean(): boolean {
    const { bytes } = this.read(tags.boolean);
    must(bytes.length === 1 && [0, 0xff].includes(bytes[0]!));
    return bytes[0] !== 0;
  }

  /** @param mostBytes 8 where Go reads it into an `int` */
  integer(mostBytes = 8, tag: number = tags.integer): bigint {
    const { bytes } = this.read(tag);
    const [first, second] = bytes;
    const isPadded = second !== undefined && first === (second < 0x80 ? 0 : 0xff);
    must(first !== undefined && !isPadded && bytes.length <= mostBytes);
    return BigInt.asIntN(8 * bytes.length, BigInt(`0x${bytes.toString('hex')}`));
  }

  /** The bytes of a bit string. */
  bits(): Buffer {
    const { bytes } = this.read(tags.bits);
    const unused = bytes[0] ?? 8;
    must(unused < 8 && (bytes.length > 1 ? (bytes.at(-1)! & ((1 << unused) - 1)) === 0 : unused === 0));
    return bytes.subarray(1);
  }

  /** In dotted form. @param largest of an arc */
  oid(largest = 2 ** 31 - 1): string {
    const { bytes } = this.read(tags.oid);
    must(bytes.length > 0 && bytes.at(-1)! < 0x80);
    const arcs = [0];
    for (const byte of bytes) {
      must(byte !== 0x80 || arcs.at(-1) !== 0);
      arcs.push(arcs.pop()! * 0x80 + (byte & 0x7f));
      if (byte < 0x80) arcs.push(0);
    }
    must(arcs.every((arc) => arc <= largest));
    const [first = 0, ...rest] = arcs.slice(0, -1);
    const top = Math.min(2, Math.floor(first / 40));
    return [top, first - 40 * top, ...rest].join('.');
  }
}
