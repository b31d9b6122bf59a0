import { X509Certificate } from 'node:crypto';
import { certificatesIn } from '../../../contracts/api/pki/bundle.ts';
import { InvalidRequestError } from '../../../contracts/lib/errors.ts';
import type { CertificateIssuer } from '../../engine/ports/pki.ts';
import { keyHashOf } from './fingerprint.ts';

export const clientUnit = 'tenant-client';

/**
 * The client's own certificate comes first in its file. If several tenants accept it, its issuer follows, signed by
 * the CA. Member certificates are refused, because revoking one would take the cluster down.
 */
export const readClient: CertificateIssuer['readClient'] = async (chain, trusted) => {
  const [leaf, ...issuers] = read(chain);
  if (leaf === undefined) throw refused('contains no PEM certificate');
  const authorities = read(trusted);
  const isBy = (certificate: X509Certificate, signers: readonly X509Certificate[]): boolean =>
    signers.some((signer) => certificate.checkIssued(signer) && certificate.verify(signer.publicKey));
  const own = issuers.filter((issuer) => isBy(issuer, authorities));
  if (!isBy(leaf, [...authorities, ...own])) throw refused('was not issued by the CA of this tenant');
  const subject = new Map(leaf.subject.split('\n').map((line) => line.split(/=(.*)/s) as [string, string]));
  if (subject.get('OU') !== clientUnit) throw refused('is not a client certificate');
  return {
    user: subject.get('CN') ?? '',
    notAfter: new Date(leaf.validTo).toISOString(),
    serialNumber: leaf.serialNumber.toLowerCase(),
    keyHash: keyHashOf(leaf.toString()),
  };
};

function read(pem: string): X509Certificate[] {
  try {
    return certificatesIn(pem).map((certificate) => new X509Certificate(certificate));
  } catch {
    return [];
  }
}

const refused = (message: string): InvalidRequestError =>
  new InvalidRequestError(`The certificate ${message}.`, [{ field: 'certificate', message }]);
