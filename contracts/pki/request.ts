import { createPublicKey, generateKeyPairSync, type KeyObject, sign } from 'node:crypto';
import { bitString, der, ecdsaWithSha256, integer, nameOf, rsaWithSha256, sequence } from './der.ts';

const version0 = integer('0');
const noAttributes = der(0xa0);

/**
 * A certificate request (RFC 2986, section 4) for an EC or RSA key, in PEM. The control plane decides the subject, so the
 * name only helps people who read the file.
 */
export function createRequest(key: KeyObject, name: string): string {
  const publicKey = createPublicKey(key).export({ type: 'spki', format: 'der' });
  const info = sequence(version0, nameOf(name), publicKey, noAttributes);
  const algorithm = key.asymmetricKeyType === 'rsa' ? rsaWithSha256 : ecdsaWithSha256;
  const base64 = sequence(info, algorithm, bitString(sign('sha256', info, key))).toString('base64');
  return `-----BEGIN CERTIFICATE REQUEST-----\n${base64.replaceAll(/.{1,64}/g, '$&\n')}-----END CERTIFICATE REQUEST-----\n`;
}

/** A new EC P-256 key (PKCS#8 in PEM), and a request for it. */
export function createKeyAndRequest(name: string): { key: string; csr: string } {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return {
    key: String(privateKey.export({ type: 'pkcs8', format: 'pem' })),
    csr: createRequest(privateKey, name),
  };
}
