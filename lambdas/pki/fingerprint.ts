import { X509Certificate } from 'node:crypto';

/** In a file of its own, so that the sweep does not load the certificate library. */
export const fingerprint = (certificate: string): string =>
  new X509Certificate(certificate).fingerprint256.replaceAll(':', '').toLowerCase();
