import { closeSync, openSync, readSync, writeFileSync } from 'node:fs';

/** Keeps values out of memory: an append-only file with a write buffer. */
export class ValueFile {
  readonly #fd: number;
  readonly #buffer = Buffer.allocUnsafe(2 ** 20);
  #buffered = 0;
  #length = 0;

  constructor(file: string) {
    this.#fd = openSync(file, 'w+', 0o600);
  }

  /** @returns the offset */
  append(value: Buffer): number {
    if (this.#buffered + value.length > this.#buffer.length) this.#flush();
    if (value.length > this.#buffer.length) writeFileSync(this.#fd, value);
    else this.#buffered += value.copy(this.#buffer, this.#buffered);
    this.#length += value.length;
    return this.#length - value.length;
  }

  read(offset: number, length: number): Buffer {
    this.#flush();
    const value = Buffer.allocUnsafe(length);
    readSync(this.#fd, value, 0, length, offset);
    return value;
  }

  close(): void {
    closeSync(this.#fd);
  }

  #flush(): void {
    if (this.#buffered > 0) writeFileSync(this.#fd, this.#buffer.subarray(0, this.#buffered));
    this.#buffered = 0;
  }
}
