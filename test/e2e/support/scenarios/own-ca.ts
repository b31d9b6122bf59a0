import { createPrivateKey } from 'node:crypto';
import { ecdsaSha256, exportKey, importKey, toPem } from '../../../../contracts/api/pki/certificates.ts';
import * as x509 from '../../../../contracts/api/pki/x509.ts';

const rsa = {
  name: 'RSASSA-PKCS1-v1_5',
  modulusLength: 2048,
  publicExponent: Uint8Array.of(1, 0, 1),
  hash: 'SHA-256',
};

/**
 * Signs a certificate as Kamaji does (internal/crypto/crypto.go): with the first certificate of the CA file, for an RSA
 * key, for clients and servers, and without a chain.
 *
 * @param ip an address to put into the certificate, as members have
 */
export async function signWithOwnCa(
  ca: { readonly certificate: string; readonly key: string },
  subject: string,
  ip?: string,
): Promise<{ certificate: string; privateKey: string }> {
  const issuer = new x509.X509Certificate(x509.PemConverter.decodeFirst(ca.certificate));
  const keys = await crypto.subtle.generateKey(rsa, true, ['sign', 'verify']);
  const { clientAuth, serverAuth } = x509.ExtendedKeyUsage;
  const addresses =
    ip === undefined ? [] : [ip, '127.0.0.1'].map((value) => ({ type: 'ip' as const, value }));
  const certificate = await x509.X509CertificateGenerator.create({
    subject,
    issuer: issuer.subjectName,
    notBefore: issuer.notBefore,
    notAfter: issuer.notAfter,
    publicKey: keys.publicKey,
    signingKey: await importKey(ca.key),
    signingAlgorithm: ecdsaSha256,
    extensions: [
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension([clientAuth, serverAuth]),
      ...(addresses.length > 0 ? [new x509.SubjectAlternativeNameExtension(addresses)] : []),
    ],
  });
  const privateKey = createPrivateKey(await exportKey(keys.privateKey)).export({
    type: 'pkcs1',
    format: 'pem',
  });
  return { certificate: toPem(certificate), privateKey: privateKey.toString() };
}
