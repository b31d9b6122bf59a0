import { certificatesIn } from '../../../contracts/api/pki/bundle.ts';
import {
  backdateMs,
  distinguishedName,
  ecdsaSha256,
  exportKey,
  generateKeys,
  importKey,
  issueLeaf,
  type LeafRequest,
  type PkiDeps,
  serialNumber,
  toPem,
  wholeSeconds,
} from '../../../contracts/api/pki/certificates.ts';
import * as x509 from '../../../contracts/api/pki/x509.ts';
import { InvalidRequestError } from '../../../contracts/lib/errors.ts';
import type { CertificateAuthority, ClientCertificate } from '../../engine/ports/pki.ts';
import { keyHashOf } from './fingerprint.ts';

/**
 * A client certificate that several tenants accept, each with its own CA. kube-apiserver needs this, because it uses
 * one certificate for all its etcd servers. The certificate is signed by an issuer whose key exists for that signature
 * only. Each tenant's CA then signs the issuer, and the client presents all of these issuer certificates. Each etcd
 * finds its own among them (Go's crypto/x509 tries every path; tested with the real kube-apiserver).
 */
const issuerUnit = 'client-issuer';
/** The number of tenants that can accept one certificate. Its file contains an issuer for each. */
const maxTenants = 4;

/** CAs of older releases have path length 0: they can sign leaves, but no issuers. */
export function maySignIssuers(authority: string): boolean {
  const { pathLength } =
    new x509.X509Certificate(authority).getExtension(x509.BasicConstraintsExtension) ?? {};
  return pathLength === undefined || pathLength > 0;
}

/** The certificate, followed by its issuer as signed by `ca`. */
export async function signShareable(
  deps: PkiDeps,
  ca: CertificateAuthority,
  leaf: Omit<LeafRequest, 'ca'>,
): Promise<x509.X509Certificate[]> {
  const keys = await generateKeys();
  const notAfter = deps.clock.now().getTime() + leaf.ttlSeconds * 1000;
  const issuer = await signIssuer(deps, ca, {
    subject: distinguishedName({ commonName: serialNumber(deps), organizationalUnit: issuerUnit }),
    publicKey: await x509.PublicKey.create(keys.publicKey),
    notAfter: new Date(notAfter),
  });
  // The only use of this key, which is never stored.
  const key = await exportKey(keys.privateKey);
  const certificate = await issueLeaf(deps, { ...leaf, ca: { certificate: toPem(issuer), key } });
  return [certificate, issuer];
}

async function signIssuer(
  deps: PkiDeps,
  ca: CertificateAuthority,
  issuer: { subject: x509.JsonName | x509.Name; publicKey: x509.PublicKey; notAfter: Date },
): Promise<x509.X509Certificate> {
  const authority = new x509.X509Certificate(ca.certificate);
  const notAfter = Math.min(issuer.notAfter.getTime(), authority.notAfter.getTime());
  return x509.X509CertificateGenerator.create({
    serialNumber: serialNumber(deps),
    subject: issuer.subject,
    issuer: authority.subjectName,
    notBefore: wholeSeconds(new Date(deps.clock.now().getTime() - backdateMs)),
    notAfter: wholeSeconds(new Date(notAfter)),
    publicKey: issuer.publicKey,
    signingKey: await importKey(ca.key),
    signingAlgorithm: ecdsaSha256,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign, true),
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.clientAuth]),
      await x509.SubjectKeyIdentifierExtension.create(issuer.publicKey),
      await x509.AuthorityKeyIdentifierExtension.create(authority.publicKey),
    ],
  });
}

/**
 * Adds another copy of a shareable certificate's issuer, signed by `ca`. The issuer must already be signed by another
 * tenant's CA. That shows that the control plane created it, so its key is gone and cannot sign anything else.
 *
 * @param trusted PEM: the CAs of the tenant that the certificate was issued for
 * @throws InvalidRequestError naming what is wrong with the chain
 */
export async function acceptShared(
  deps: PkiDeps,
  ca: CertificateAuthority,
  chain: string,
  trusted: string,
): Promise<ClientCertificate & { readonly user: string }> {
  const certificates = readChain(chain);
  const [leaf, ...issuers] = certificates as [x509.X509Certificate, ...x509.X509Certificate[]];
  const authorities = (trusted === '' ? [] : certificatesIn(trusted)).map(
    (pem) => new x509.X509Certificate(pem),
  );
  const made = await firstThat(
    issuers,
    async (issuer) =>
      isIssuer(issuer) &&
      (await firstThat(authorities, (authority) => isSignedBy(issuer, authority))) !== undefined,
  );
  if (made === undefined || !(await isSignedBy(leaf, made))) {
    throw refused('is not a shareable certificate of the tenant in "issuedFor"');
  }
  const now = deps.clock.now();
  if (leaf.notAfter <= now) throw refused('has expired: issue a new one');
  const issuer = await signIssuer(deps, ca, {
    subject: made.subjectName,
    publicKey: made.publicKey,
    notAfter: leaf.notAfter,
  });
  // If this tenant has signed the issuer before, only the new signature is kept.
  const others = issuers.filter((known) => known.issuer !== issuer.issuer);
  if (others.length >= maxTenants)
    throw refused(`is accepted by ${maxTenants} tenants already, which is the limit`);
  return {
    user: leaf.subjectName.getField('CN')[0] ?? '',
    certificate: [leaf, ...others, issuer].map(toPem).join(''),
    notAfter: issuer.notAfter.toISOString(),
    serialNumber: leaf.serialNumber.toLowerCase(),
    keyHash: keyHashOf(toPem(leaf)),
  };
}

const refused = (message: string): InvalidRequestError =>
  new InvalidRequestError(`The certificate ${message}.`, [{ field: 'certificate', message }]);

function readChain(chain: string): x509.X509Certificate[] {
  try {
    const certificates = certificatesIn(chain).map((pem) => new x509.X509Certificate(pem));
    if (certificates.length >= 2) return certificates;
  } catch {
    // Not a list of certificates; the error below reports it.
  }
  throw refused('is not in PEM followed by its issuer: request one with "shareable": true');
}

const isIssuer = (certificate: x509.X509Certificate): boolean =>
  certificate.subjectName.getField('OU').join() === issuerUnit &&
  certificate.getExtension(x509.BasicConstraintsExtension)?.ca === true;

async function isSignedBy(
  certificate: x509.X509Certificate,
  { publicKey, subject }: x509.X509Certificate,
): Promise<boolean> {
  return certificate.issuer === subject && certificate.verify({ publicKey, signatureOnly: true });
}

async function firstThat<T>(
  items: readonly T[],
  holds: (item: T) => Promise<boolean>,
): Promise<T | undefined> {
  for (const item of items) if (await holds(item)) return item;
  return undefined;
}
