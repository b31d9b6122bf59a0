import { decodeCbor, isCbor } from './cbor.ts';
import { inServedVersion } from './crd-version.ts';
import { isObject, isTooDeep, type JsonObject, maxDepth, parseExactJson, parseYaml } from './json.ts';
import { decodeProtobuf, type UnknownField } from './protobuf.ts';
import { bytesIn, envelopeOf, fieldsOf } from './wire.ts';

export type Decoded =
  | { readonly format: 'kubernetes'; readonly object: JsonObject }
  /** `problem` continues the sentence "The value …". */
  | {
      readonly format: 'encrypted' | 'damaged' | 'too-deep';
      readonly problem: string;
      readonly object?: never;
    };

/** `k8s:enc:<provider>:<version>:<key name>:` (pkg/server/options/encryptionconfig/config.go in k8s.io/apiserver). */
const encryption = /^k8s:enc:(\w*)/;
export const tooDeep = {
  format: 'too-deep',
  problem: `is nested more than ${maxDepth} levels deep`,
} as const;

/** The provider and the key of an encrypted value, such as `aescbc:v1:key1`, in Latin-1. Empty for any other value. */
export function encryptionOf(value: Buffer): string {
  const [prefix = '', key = ''] =
    /^k8s:enc:([^:]*:[^:]*:[^:]*):/.exec(value.toString('latin1', 0, 512)) ?? [];
  if (!key.startsWith('kms:v2:')) return key;
  try {
    // `keyID` of `EncryptedObject` (pkg/storage/value/encrypt/envelope/kmsv2/v2/api.proto in k8s.io/apiserver).
    return `${key}:${bytesIn(fieldsOf(value.subarray(prefix.length)), 2).toString('latin1')}`;
  } catch {
    return `${key}:damaged`;
  }
}

/**
 * Reads a value in any of the formats in which an API server stores objects: protobuf, JSON, YAML and CBOR.
 * @param isObjectKey the key is one of Kubernetes. Text under another key is not taken for a damaged object.
 * @returns undefined if the value is not a Kubernetes object
 */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit
export function decode(
  value: Buffer,
  isObjectKey: boolean,
  nameOfUnknown: UnknownField = (no) => `field ${no}`,
): Decoded | undefined {
  const start = value.toString('latin1', 0, 32);
  const provider = encryption.exec(start)?.[1];
  if (provider !== undefined)
    return { format: 'encrypted', problem: `is encrypted by the API server (${provider})` };
  const isText = start.startsWith('{') || (isObjectKey && start.startsWith('apiVersion: '));
  if (isText && !isObjectKey && !value.includes('apiVersion')) return undefined;
  try {
    const envelope = envelopeOf(value);
    let object: unknown;
    if (envelope !== undefined) object = decodeProtobuf(envelope, nameOfUnknown);
    else if (isCbor(value)) object = decodeCbor(value);
    else if (isText) object = (start.startsWith('{') ? parseExactJson : parseYaml)(value.toString());
    if (!isObject(object) || !isObject(object.metadata)) {
      if (envelope === undefined) return undefined;
      throw new Error('it has no metadata');
    }
    if (!isObjectKey && !(object.apiVersion && object.kind)) return undefined;
    return isTooDeep(object) ? tooDeep : { format: 'kubernetes', object: inServedVersion(object) };
  } catch (error) {
    if (!isObjectKey && (isText || isCbor(value))) return undefined;
    if (error instanceof RangeError && error.message.includes('call stack')) return tooDeep;
    // The message of a parser quotes the value, which may be a secret.
    return {
      format: 'damaged',
      problem: 'is damaged: it begins as a Kubernetes object, but cannot be decoded',
    };
  }
}
