const noBytes = Buffer.alloc(0);
const firstChunk = 64;
const largestChunk = 64 * 1024;

/**
 * The binary form that segments are written in: numbers are unsigned LEB128, ids 8 bytes (big endian, two's complement),
 * byte strings have their length in front.
 */
export class ByteWriter {
  readonly #full: Buffer[] = [];
  #chunk: Buffer = noBytes;
  #used = 0;
  #length = 0;

  get length(): number {
    return this.#length;
  }

  number(value: number): void {
    let rest = value;
    for (; rest > 0x7f; rest = Math.floor(rest / 0x80)) this.#byte((rest % 0x80) | 0x80);
    this.#byte(rest);
  }

  int64(id: string): void {
    this.#reserve(8);
    this.#chunk.writeBigInt64BE(BigInt(id), this.#used);
    this.#advance(8);
  }

  bytes(content: Uint8Array): void {
    this.number(content.length);
    this.raw(content);
  }

  raw(content: Uint8Array): void {
    this.#reserve(content.length);
    this.#chunk.set(content, this.#used);
    this.#advance(content.length);
  }

  /** The same as `raw` without a copy: the content must not change any more. */
  adopt(content: Buffer): void {
    if (this.#used > 0) this.#full.push(this.#chunk.subarray(0, this.#used));
    this.#chunk = this.#chunk.subarray(this.#used);
    this.#used = 0;
    this.#full.push(content);
    this.#length += content.length;
  }

  /** All that was written, in order. Valid until more is written. */
  parts(): Buffer[] {
    return [...this.#full, this.#chunk.subarray(0, this.#used)];
  }

  #byte(value: number): void {
    this.#reserve(1);
    this.#chunk[this.#used] = value;
    this.#advance(1);
  }

  #advance(bytes: number): void {
    this.#used += bytes;
    this.#length += bytes;
  }

  /**
   * Makes room, if need be in a new chunk. A chunk is as large as everything before it (64 B to 64 KiB): so small
   * records take little memory, and large ones are not copied again and again.
   */
  #reserve(bytes: number): void {
    if (this.#used + bytes <= this.#chunk.length) return;
    if (this.#used > 0) this.#full.push(this.#chunk.subarray(0, this.#used));
    const size = Math.min(largestChunk, Math.max(firstChunk, this.#length));
    this.#chunk = Buffer.allocUnsafe(Math.max(size, bytes));
    this.#used = 0;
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

  /** What was read since `from`. */
  since(from: number): Buffer {
    return this.#content.subarray(from, this.#at);
  }
}
