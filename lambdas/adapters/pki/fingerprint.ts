import { createHash, X509Certificate } from 'node:crypto';

/** In a file of its own, so that the sweep does not load the certificate library. */
export const fingerprint = (certificate: string): string =>
  new X509Certificate(certificate).fingerprint256.replaceAll(':', '').toLowerCase();

/**
 * 128 bits that identify the public key of a certificate. The JWK form is hashed, because DER can encode one EC key in
 * several ways (RFC 5480, section 2.2).
 */
export function keyHashOf(certificate: string): string {
  const { kty, crv, x, y, n, e } = new X509Certificate(certificate).publicKey.export({ format: 'jwk' });
  return createHash('sha256').update([kty, crv, x, y, n, e].join(' ')).digest('hex').slice(0, 32);
}
