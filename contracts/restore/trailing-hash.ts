import { createHash } from 'node:crypto';
import { ControlPlaneError } from '../lib/errors.ts';

const hashBytes = 32;
/**
 * A snapshot is a bbolt file, whose size is a multiple of this, followed by the hash. etcd checks the size in the same
 * way.
 */
const sizeUnit = 512;

/** Verifies a streamed snapshot: its last 32 bytes are the SHA-256 of all preceding bytes. */
export class TrailingHash {
  readonly #hash = createHash('sha256');
  /** The last 32 bytes so far. They are not hashed until more follow, because they may be the hash itself. */
  #tail: Buffer = Buffer.alloc(0);
  bytes = 0;

  update(chunk: Buffer): void {
    this.bytes += chunk.length;
    // A chunk that holds the whole new tail is not joined with the old one, which would copy it.
    const replacesTail = chunk.length >= hashBytes;
    if (replacesTail) this.#hash.update(this.#tail);
    const unhashed = replacesTail ? chunk : Buffer.concat([this.#tail, chunk]);
    const tailStart = Math.max(0, unhashed.length - hashBytes);
    this.#hash.update(unhashed.subarray(0, tailStart));
    // Copied, because a view would keep the much larger chunk in memory.
    this.#tail = Buffer.from(unhashed.subarray(tailStart));
  }

  /** SHA-256 of all bytes so far, hex. */
  get sha256(): string {
    return this.#hash.copy().update(this.#tail).digest('hex');
  }

  /**
   * SHA-256 of the whole file, hash included, hex.
   * @throws ControlPlaneError when the file is truncated or altered
   */
  finish(): string {
    if (this.bytes % sizeUnit !== hashBytes) {
      throw new ControlPlaneError(
        'truncated-snapshot',
        `The snapshot ended after ${this.bytes} bytes without etcd's hash: it is truncated.`,
        { retryable: true },
      );
    }
    const whole = this.sha256;
    if (!this.#hash.digest().equals(this.#tail)) {
      throw new ControlPlaneError(
        'altered-snapshot',
        "The snapshot does not match etcd's own hash at its end: bytes were altered.",
        { retryable: true },
      );
    }
    return whole;
  }
}
