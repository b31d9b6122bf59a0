import { decode } from 'cborg';

/** The tag for "self-described CBOR" starts each value (k8s.io/apimachinery, pkg/runtime/serializer/cbor). */
const magic = Buffer.from([0xd9, 0xd9, 0xf7]);
/** "Expected later encoding to base64" (RFC 8949, 3.4.5.2). */
const base64Tag = 22;

export const isCbor = (value: Buffer): boolean => value.subarray(0, magic.length).equals(magic);

/** A custom resource that an API server with the feature gate CBORServingAndStorage has stored. @throws Error */
export const decodeCbor = (value: Buffer): unknown =>
  asJson(
    decode(value.subarray(magic.length), {
      useMaps: true,
      tags: { [base64Tag]: (content) => Buffer.from(content() as Uint8Array).toString('base64') },
    }),
  );

/** Kubernetes writes text as byte strings, also in the keys of a map. */
function asJson(value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString();
  if (value instanceof Map) return Object.fromEntries([...value].map((entry) => entry.map(asJson)));
  return Array.isArray(value) ? value.map(asJson) : value;
}
