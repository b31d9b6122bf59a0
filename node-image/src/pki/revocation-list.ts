import {
  bitString,
  der,
  ecdsaWithSha256,
  integer,
  nameOf,
  never,
  sequence,
} from '../../../contracts/pki/der.ts';

const version2 = integer('1');
const timeOf = (at: Date): Buffer =>
  der(0x17, Buffer.from(`${at.toISOString().slice(2, 19).replaceAll(/[-:T]/g, '')}Z`));

/**
 * A certificate revocation list as etcd reads it: DER, because 3.6 and 3.7 do not accept PEM. etcd checks only the
 * serial numbers, not the issuer, dates or signature (`checkCRL` in client/pkg/transport/listener_tls.go, the same in
 * 3.5.33, 3.6.16 and 3.7.3). So the list is not signed: a process that can write this file can also write ca.pem in the
 * same directory.
 */
export function revocationList(serialNumbers: readonly string[], at: Date): Buffer {
  const time = timeOf(at);
  const revoked = serialNumbers.map((serialNumber) => sequence(integer(serialNumber), time));
  const list = sequence(
    version2,
    ecdsaWithSha256,
    nameOf('etcd-nanny'),
    time,
    // RFC 5280 (5.1.2.5) requires the time of the next list. This one is valid until it is replaced.
    never,
    // An empty list of certificates is left out (RFC 5280, 5.1.2.6).
    ...(revoked.length > 0 ? [sequence(...revoked)] : []),
  );
  return sequence(list, ecdsaWithSha256, bitString(Buffer.alloc(1)));
}
