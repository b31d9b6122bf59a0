import { generateKeyPairSync, sign, X509Certificate } from 'node:crypto';
import { bitString, der, ecdsaWithSha256, integer, nameOf, never, oid, sequence } from '../lib/der.ts';

const version3 = der(0xa0, integer('2'));
const longAgo = der(0x17, Buffer.from('200101000000Z'));
const subjectAltName = oid('551d11');

/** A self-signed server certificate for an IPv4 address (RFC 5280, 4.1), and its key, as PEM. */
export function createSelfSigned(name: string, ip: string): { cert: string; key: string } {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const address = der(0x87, Buffer.from(ip.split('.').map(Number)));
  const content = sequence(
    version3,
    integer('1'),
    ecdsaWithSha256,
    nameOf(name),
    sequence(longAgo, never),
    nameOf(name),
    publicKey.export({ type: 'spki', format: 'der' }),
    der(0xa3, sequence(sequence(subjectAltName, der(0x04, sequence(address))))),
  );
  const signed = sequence(content, ecdsaWithSha256, bitString(sign('sha256', content, privateKey)));
  return {
    cert: new X509Certificate(signed).toString(),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  };
}
