/**
 * A protobuf codec for the dozen messages of etcd that the nanny uses (proto3, no maps, no packed fields).
 *
 * It does not use a library because the nanny has 80 MB for everything: protobufjs with its reflection costs more
 * memory than all of our own code. Unknown fields are skipped, so the same messages run against every etcd from 3.5 on.
 * 64-bit numbers are decimal strings, ids are lower-case hex strings (uint64 does not fit a JavaScript number).
 */

import { encodeVarint, type Varint, VarintReader } from '../lib/varint.ts';

/** The low three bits of a field's tag say how its value is encoded (https://protobuf.dev/programming-guides/encoding/). */
export const wireTypes = { varint: 0, fixed64: 1, lengthDelimited: 2, fixed32: 5 } as const;

export interface Field<T> {
  /** The field number in the .proto file. */
  readonly no: number;
  readonly repeated: boolean;
  readonly codec: ValueCodec<T>;
}

interface ValueCodec<T> {
  readonly wireType: typeof wireTypes.varint | typeof wireTypes.lengthDelimited;
  /** The value of a field that the message does not contain. */
  readonly absent: unknown;
  // Methods, so that Field<string> is a Field<unknown>: a shape is a record of fields of any type.
  isDefault(value: T): boolean;
  encode(value: T): bigint | Uint8Array;
  decode(raw: Varint | Buffer): T;
}

export interface Message<T> {
  encode(value: Partial<T>): Buffer;
  /** Fields of type `bytes` are views of the input, not copies. */
  decode(bytes: Buffer): T;
}

export type Of<M> = M extends Message<infer T> ? T : never;

const noBytes = Buffer.alloc(0);
const utf8 = new TextDecoder();
const varint = <T>(absent: T, encode: (v: T) => bigint, decode: (raw: Varint) => T): ValueCodec<T> => ({
  wireType: wireTypes.varint,
  absent,
  isDefault: (value) => value === absent,
  encode: (value) => BigInt.asUintN(64, encode(value)),
  decode: (raw) => decode(raw as Varint),
});
const single = <T>(no: number, codec: ValueCodec<T>): Field<T> => ({ no, repeated: false, codec });

const boolCodec = varint<boolean>(false, (v) => (v ? 1n : 0n), Boolean);
const int64Codec = varint<string>('0', BigInt, (raw) =>
  typeof raw === 'number' ? String(raw) : BigInt.asIntN(64, raw).toString(),
);
const uint32Codec = varint<number>(0, BigInt, Number);
const idCodec = varint<string>(
  '0',
  (v) => BigInt(`0x${v}`),
  (raw) => raw.toString(16),
);
const stringCodec: ValueCodec<string> = {
  wireType: wireTypes.lengthDelimited,
  absent: '',
  isDefault: (value) => value === '',
  encode: (value) => Buffer.from(value),
  decode: (raw) => utf8.decode(raw as Buffer),
};
const bytesCodec: ValueCodec<Buffer> = {
  wireType: wireTypes.lengthDelimited,
  absent: noBytes,
  isDefault: (value) => value.length === 0,
  encode: (value) => value,
  decode: (raw) => raw as Buffer,
};
const messageCodec = <T>(message: Message<T>): ValueCodec<T> => ({
  wireType: wireTypes.lengthDelimited,
  absent: undefined,
  isDefault: () => false,
  encode: (value) => message.encode(value),
  decode: (raw) => message.decode(raw as Buffer),
});

export const bool = (no: number) => single(no, boolCodec);
/** Decimal string. */
export const int64 = (no: number) => single(no, int64Codec);
/** uint32 and enums: a number. */
export const uint32 = (no: number) => single(no, uint32Codec);
/** uint64 that is an id: lower-case hex string, `0` when unset. */
export const id = (no: number) => single(no, idCodec);
export const string = (no: number) => single(no, stringCodec);
export const bytes = (no: number) => single(no, bytesCodec);
/** A message inside a message: undefined when absent. */
export const nested = <T>(no: number, message: Message<T>): Field<T | undefined> =>
  single(no, messageCodec(message) as ValueCodec<T | undefined>);
export const strings = (no: number): Field<string[]> => repeated(no, stringCodec);
export const list = <T>(no: number, message: Message<T>): Field<T[]> => repeated(no, messageCodec(message));

const repeated = <T>(no: number, codec: ValueCodec<T>): Field<T[]> => ({
  no,
  repeated: true,
  codec: codec as unknown as ValueCodec<T[]>,
});

type Shape = Record<string, Field<unknown>>;
type Value<S> = { [K in keyof S]: S[K] extends Field<infer T> ? T : never };

/** Defines a message by its fields, such as `message({ key: bytes(1), lease: int64(3) })`. */
export function message<const S extends Shape>(shape: S): Message<Value<S>> {
  const fields = Object.entries(shape);
  const byNumber = new Map(fields.map(([name, field]) => [field.no, { name, field }]));
  const defaults = Object.fromEntries(fields.map(([name, field]) => [name, field.codec.absent]));
  const repeatedNames = fields.filter(([, field]) => field.repeated).map(([name]) => name);
  return {
    encode(value) {
      const parts: Uint8Array[] = [];
      for (const [name, field] of fields) {
        const content = (value as Record<string, unknown>)[name];
        if (content !== undefined) appendField(parts, field, content);
      }
      return Buffer.concat(parts);
    },
    decode(input) {
      const result: Record<string, unknown> = { ...defaults };
      for (const name of repeatedNames) result[name] = [];
      for (const reader = new FieldReader(input); reader.next(); ) {
        const known = byNumber.get(reader.no);
        if (known === undefined) continue;
        const item = known.field.codec.decode(reader.raw);
        if (known.field.repeated) (result[known.name] as unknown[]).push(item);
        else result[known.name] = item;
      }
      return result as Value<S>;
    },
  };
}

/** A repeated field is written once for each item. Any other field is left out if it has its default value. */
function appendField(parts: Uint8Array[], field: Field<unknown>, content: unknown): void {
  if (field.repeated) for (const item of content as unknown[]) appendValue(parts, field, item);
  else if (!field.codec.isDefault(content)) appendValue(parts, field, content);
}

function appendValue(parts: Uint8Array[], { no, codec }: Field<unknown>, value: unknown): void {
  const raw = codec.encode(value);
  const tag = (no << 3) | codec.wireType;
  parts.push(encodeVarint(BigInt(tag)));
  if (typeof raw === 'bigint') parts.push(encodeVarint(raw));
  else parts.push(encodeVarint(raw.length), raw);
}

function truncated(): never {
  throw new Error('etcd sent a message that ends in the middle of a number');
}

/** Iterates over the fields of a message without allocating an object for each. */
export class FieldReader extends VarintReader {
  /** The number of the current field. */
  no = 0;
  /** The value of the current field: a varint as a number, everything else as a view of the input. */
  raw: Varint | Buffer = 0;

  /** Moves to the next field. @returns false at the end of the message */
  next(): boolean {
    const { input } = this;
    while (this.at < input.length) {
      const tag = Number(this.varint() ?? truncated());
      this.no = tag >>> 3;
      const wireType = tag & 7;
      if (wireType === wireTypes.varint) {
        this.raw = this.varint() ?? truncated();
        return true;
      }
      if (wireType === wireTypes.lengthDelimited) {
        this.raw = this.#delimited();
        return true;
      }
      // None of the fields that we read has a fixed size, so these are skipped.
      if (wireType === wireTypes.fixed64) this.at += 8;
      else if (wireType === wireTypes.fixed32) this.at += 4;
      else throw new Error(`etcd sent a message with wire type ${wireType}, which no field of its API has`);
    }
    return false;
  }

  #delimited(): Buffer {
    const length = Number(this.varint() ?? truncated());
    const from = this.at;
    this.at += length;
    if (this.at > this.input.length) throw new Error('etcd sent a truncated message');
    return this.input.subarray(from, this.at);
  }
}
