import type { ClientRecord, Pki } from '../../../model/record/certificates.ts';
import { seriesOf } from './expiry.ts';

type Certificate = Pick<ClientRecord, 'serialNumber' | 'user' | 'notAfter' | 'keyHash' | 'series'>;

/**
 * The selected certificates, followed by the `known` ones of the same keys.
 *
 * Older records name no key. A renewer keeps its key until that is revoked, so the unrevoked certificates of its series
 * stand in for them.
 */
export function withSameKeys(
  selected: readonly Certificate[],
  known: readonly Certificate[],
  { revoked }: Pki,
): Certificate[] {
  const isValid = ({ serialNumber }: Certificate) => revoked?.certificates[serialNumber] === undefined;
  const sharesKey = (a: Certificate, b: Certificate) =>
    a.keyHash && b.keyHash
      ? a.keyHash === b.keyHash
      : seriesOf(a) === seriesOf(b) && a.user === b.user && isValid(a);
  const recordOf = new Map(known.map((each) => [each.serialNumber, each]));
  const found = new Map(
    selected.map((each) => [each.serialNumber, { ...each, ...recordOf.get(each.serialNumber) }]),
  );
  // The iterator of a Map also visits the entries that are added meanwhile.
  for (const each of found.values()) {
    for (const other of known) {
      if (!found.has(other.serialNumber) && sharesKey(each, other)) found.set(other.serialNumber, other);
    }
  }
  return [...found.values()];
}
