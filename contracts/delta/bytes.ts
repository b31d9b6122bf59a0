/** The largest safe integer takes 8 bytes. */
const maxNumberBytes = 8;

/**
 * The binary encoding of deltas. Numbers are unsigned LEB128, ids are 8 bytes (big endian, two's complement), and byte
 * strings are prefixed with their length.
 */
export class ByteWriter {
  readonly #capacity: number;
  #buffer: Buffer;
  #length = 0;

  /** @param capacity the usual size of the buffer. Pages that were never written take no memory. */
  constructor(capacity = 64) {
    this.#capacity = capacity;
    this.#buffer = Buffer.allocUnsafe(capacity);
  }

  get length(): number {
    return this.#length;
  }

  number(value: number): void {
    this.#reserve(maxNumberBytes);
    let rest = value;
    for (; rest > 0x7f; rest = Math.floor(rest / 0x80)) this.#buffer[this.#length++] = (rest % 0x80) | 0x80;
    this.#buffer[this.#length++] = rest;
  }

  int64(id: string): void {
    this.#reserve(8);
    this.#length = this.#buffer.writeBigInt64BE(BigInt(id), this.#length);
  }

  bytes(content: Uint8Array): void {
    this.number(content.length);
    this.raw(content);
  }

  raw(content: Uint8Array): void {
    this.#reserve(content.length);
    this.#buffer.set(content, this.#length);
    this.#length += content.length;
  }

  /** Inserts a number at an offset and moves the later bytes back. */
  insertNumber(at: number, value: number): void {
    const end = this.#length;
    this.number(value);
    const encoded = this.#buffer.toString('latin1', end, this.#length);
    this.#buffer.copyWithin(at + encoded.length, at, end);
    this.#buffer.write(encoded, at, 'latin1');
  }

  /** Removes a range and moves the later bytes forward. A buffer that has grown returns to its usual size. */
  remove(from: number, to: number): void {
    this.#buffer.copyWithin(from, to, this.#length);
    this.#length -= to - from;
    if (this.#buffer.length > this.#capacity && this.#length <= this.#capacity) this.#resize(this.#capacity);
  }

  /** The first bytes, without a copy. The view stays valid until `remove` or `insertNumber` changes these bytes. */
  view(length = this.#length): Buffer {
    return this.#buffer.subarray(0, length);
  }

  #reserve(bytes: number): void {
    // Large steps, because the old buffer stays in memory until it is collected.
    if (this.#length + bytes > this.#buffer.length) this.#resize(4 * (this.#length + bytes));
  }

  #resize(size: number): void {
    const content = this.view();
    this.#buffer = Buffer.allocUnsafe(size);
    this.#buffer.set(content);
  }
}

/** The content ends too early, or holds a number that `ByteWriter` cannot have written. */
export class ByteError extends Error {}

export class ByteReader {
  readonly #content: Buffer;
  #at = 0;

  constructor(content: Buffer) {
    this.#content = content;
  }

  get at(): number {
    return this.#at;
  }

  get ended(): boolean {
    return this.#at === this.#content.length;
  }

  number(): number {
    let value = 0;
    for (let unit = 1; unit <= 2 ** 49; unit *= 0x80) {
      const byte = this.#content[this.#at];
      if (byte === undefined) throw new ByteError('it ends in the middle of a record');
      this.#at += 1;
      value += (byte & 0x7f) * unit;
      if (byte < 0x80) return value;
    }
    throw new ByteError('it has a number that is too large');
  }

  int64(): string {
    return this.raw(8).readBigInt64BE().toString();
  }

  bytes(): Buffer {
    return this.raw(this.number());
  }

  raw(length: number): Buffer {
    const from = this.#at;
    this.skip(length);
    return this.#content.subarray(from, this.#at);
  }

  skip(length: number): void {
    if (this.#at + length > this.#content.length) throw new ByteError('it ends in the middle of a record');
    this.#at += length;
  }

  /** The bytes read since offset `from`. */
  since(from: number): Buffer {
    return this.#content.subarray(from, this.#at);
  }
}
