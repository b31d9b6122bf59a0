import type { Change } from '../etcd/change.ts';
import { ByteError, ByteReader, type ByteWriter } from './bytes.ts';

const put = 1;
const del = 2;

export function writeChange(writer: ByteWriter, change: Change): void {
  writer.number(change.kind === 'put' ? put : del);
  writer.bytes(change.key);
  if (change.kind === 'delete') return;
  writer.int64(change.lease);
  writer.bytes(change.value);
}

/**
 * The changes of one revision, in the order in which etcd made them. They are kept as bytes, in the encoding of a
 * delta: one revision can delete hundreds of thousands of keys, and as objects 175,000 of them fill the nanny's heap.
 */
export class Changes implements Iterable<Change> {
  readonly count: number;
  readonly #content: Buffer;

  private constructor(count: number, content: Buffer) {
    this.count = count;
    this.#content = content;
  }

  /** Reads `count` changes from a delta. They are validated but not decoded. @throws ByteError */
  static read(reader: ByteReader, count: number): Changes {
    const from = reader.at;
    for (let n = 0; n < count; n += 1) {
      const kind = reader.number();
      if (kind !== put && kind !== del)
        throw new ByteError(`it has a change of kind ${kind}, which is unknown`);
      reader.skip(reader.number());
      if (kind === del) continue;
      reader.skip(8);
      reader.skip(reader.number());
    }
    return new Changes(count, reader.since(from));
  }

  *[Symbol.iterator](): Generator<Change> {
    const reader = new ByteReader(this.#content);
    for (let n = 0; n < this.count; n += 1) {
      const kind = reader.number();
      const key = reader.bytes();
      yield kind === del
        ? { kind: 'delete', key }
        : { kind: 'put', key, lease: reader.int64(), value: reader.bytes() };
    }
  }
}
