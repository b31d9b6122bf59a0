import {
  backdateMs,
  ecdsaSha256,
  exportKey,
  generateKeys,
  type PkiDeps,
  serialNumber,
  toPem,
  wholeSeconds,
} from '../../contracts/api/pki/certificates.ts';
import * as x509 from '../../contracts/api/pki/x509.ts';

const tenYearsMs = 3652 * 86_400_000;

/** A CA for `spec.clientCas`, created on the user's machine. The control plane never sees its key. */
export async function createClientCa(
  deps: PkiDeps,
  commonName: string,
): Promise<{ certificate: string; key: string }> {
  const keys = await generateKeys();
  const now = deps.clock.now().getTime();
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    serialNumber: serialNumber(deps),
    name: [{ CN: [commonName] }],
    notBefore: wholeSeconds(new Date(now - backdateMs)),
    notAfter: wholeSeconds(new Date(now + tenYearsMs)),
    keys,
    signingAlgorithm: ecdsaSha256,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return { certificate: toPem(certificate), key: await exportKey(keys.privateKey) };
}
