import { bytesIn, envelopeOf, fieldsOf, numberIn } from './wire.ts';

/** Of any object, ObjectMeta, ManagedFieldsEntry and Time (generated.proto in k8s.io/apimachinery). */
const numbers = { metadata: 1, managedFields: 17, manager: 1, time: 4, seconds: 1 };

/**
 * The field manager with the latest change. It needs no table of types, so `top` does not load one.
 * @returns undefined if the value is encrypted, or is not a Kubernetes object
 */
export function writerOf(value: Buffer): Buffer | undefined {
  try {
    const message = envelopeOf(value)?.message;
    const entries = message === undefined ? entriesOfJson(value) : entriesOfProtobuf(message);
    const entry = entries.sort((a, b) => (a.time || 0) - (b.time || 0)).at(-1);
    return entry?.manager.subarray(0, 128);
  } catch {
    return undefined;
  }
}

function entriesOfJson(value: Buffer) {
  const { managedFields = [] } = JSON.parse(value.toString()).metadata;
  return (managedFields as { manager: string; time: string }[]).map(({ manager, time }) => ({
    manager: Buffer.from(manager),
    time: Date.parse(time),
  }));
}

const entriesOfProtobuf = (message: Buffer) =>
  fieldsOf(bytesIn(fieldsOf(message), numbers.metadata))
    .filter(({ no }) => no === numbers.managedFields)
    .map(({ raw }) => fieldsOf(raw as Buffer))
    .map((entry) => ({
      manager: bytesIn(entry, numbers.manager),
      time: numberIn(fieldsOf(bytesIn(entry, numbers.time)), numbers.seconds),
    }));
