import { fieldsAt, type JsonObject, jsonOf, listAt, numberAt } from './json.ts';
import { bytesIn, encodeFields, envelopeOf, fieldsOf, magic, type WireField } from './wire.ts';

/** By number, the values that replace a field. */
type Replacements = Readonly<Record<number, readonly WireField['raw'][]>>;

function replaced(message: Buffer, replacements: Replacements): Buffer {
  const added = Object.entries(replacements).flatMap(([no, raws]) =>
    raws.map((raw) => ({ no: Number(no), raw })),
  );
  const kept = fieldsOf(message).filter(({ no }) => !(no in replacements));
  return encodeFields([...kept, ...added].sort((a, b) => a.no - b.no));
}

/**
 * The stored form of an object that combines several versions. Protobuf is put together from their bytes, so that fields
 * which this release does not know are kept. Anything else becomes JSON, which the storage decoder always recognizes
 * (`NewStorageCodec` in k8s.io/apiserver, pkg/server/storage).
 * @param object is not being deleted. Apart from its generation, annotations and finalizers, it consists of `parts`.
 */
export function encode(object: JsonObject, parts: Record<'content' | 'owners' | 'status', Buffer>): Buffer {
  const [content, owners, status] = [parts.content, parts.owners, parts.status].map(
    (value) => envelopeOf(value)?.message,
  );
  if (!content || !owners || !status) return Buffer.from(jsonOf(object));
  const metadataOf = (message: Buffer) => bytesIn(fieldsOf(message), 1);
  const copied = (message: Buffer, wanted: number) =>
    fieldsOf(message).flatMap(({ no, raw }) => (no === wanted ? [raw] : []));
  const text = (value: unknown) => Buffer.from(String(value));
  // `ObjectMeta` in k8s.io/apimachinery, pkg/apis/meta/v1/generated.proto. 9 and 10 mark a deletion.
  const metadata = replaced(metadataOf(content), {
    ...{ 7: [numberAt(object, 'metadata.generation') ?? 0], 9: [], 10: [] },
    12: Object.entries(fieldsAt(object, 'metadata.annotations')).map((entry) =>
      encodeFields(entry.map((part, n) => ({ no: n + 1, raw: text(part) }))),
    ),
    13: copied(metadataOf(owners), 13),
    14: listAt(object, 'metadata.finalizers').map(text),
  });
  const message = replaced(content, {
    1: [metadata],
    // The status, where there is one.
    3: copied(object.status === undefined ? content : status, 3),
  });
  return Buffer.concat([magic, replaced(parts.content.subarray(magic.length), { 2: [message] })]);
}

/** A stored object with another size. In every built-in kind that can be scaled, `spec` is field 2 and `replicas` its field 1. */
export function encodeScaled(scaled: JsonObject, stored: Buffer): Buffer {
  const message = envelopeOf(stored)?.message;
  if (!message) return Buffer.from(jsonOf(scaled));
  const spec = replaced(bytesIn(fieldsOf(message), 2), { 1: [numberAt(scaled, 'spec.replicas')!] });
  return Buffer.concat([
    magic,
    replaced(stored.subarray(magic.length), { 2: [replaced(message, { 2: [spec] })] }),
  ]);
}
