import { type KeyObject, X509Certificate } from 'node:crypto';
import type { FieldProblem } from '../../contracts/lib/errors.ts';
import { base64Of } from '../../contracts/spec/client-cas.ts';

/** Object identifiers of extended key usages (RFC 5280, 4.2.1.12): client authentication, and any usage. */
const clientUsages = ['1.3.6.1.5.5.7.3.2', '2.5.29.37.0'];

/** Checks the content of `spec.clientCas`. */
export function clientCaProblems(cas: readonly string[] = []): FieldProblem[] {
  return cas.flatMap((pem, index) => {
    const isRepeated = cas.slice(0, index).some((earlier) => base64Of(earlier) === base64Of(pem));
    const message = isRepeated ? 'is listed twice' : clientCaProblem(pem);
    return message === undefined ? [] : [{ field: `spec.clientCas.${index}`, message }];
  });
}

/**
 * Why a certificate cannot be a client CA, or undefined. etcd does not start if Go cannot parse one of its CAs
 * (`NewCertPool` in client/pkg/tlsutil/tlsutil.go). Unlike OpenSSL, Go refuses trailing data, negative serial numbers
 * and other curves than NIST's (crypto/x509/parser.go).
 */
export function clientCaProblem(pem: string): string | undefined {
  const parsed = parse(base64Of(pem));
  if (parsed === undefined) return 'is damaged: its content is not an X.509 certificate';
  const { certificate, key } = parsed;
  if (!certificate.ca) {
    return 'is not a CA certificate: it needs the basic constraint CA:TRUE and, if it has key usages, keyCertSign';
  }
  // Such a CA also signs the certificates of nannies, and here it would stay trusted after its rotation.
  if (certificate.subject?.split('\n').includes('O=etcd-nanny')) {
    return 'is the CA of a tenant: give a CA of your own, whose key you hold';
  }
  if (certificate.serialNumber.startsWith('-')) return 'has a negative serial number, which etcd refuses';
  // Node calls the extended key usages `keyUsage`. Go applies those of a CA to every certificate below it.
  if (certificate.keyUsage?.some((usage) => clientUsages.includes(usage)) === false) {
    return 'cannot sign client certificates: its extended key usages lack clientAuth';
  }
  if (isAccepted(key)) return undefined;
  return 'has an unsupported key: use EC P-256, P-384 or P-521, Ed25519, or RSA of at least 2048 bits';
}

function parse(base64: string): { certificate: X509Certificate; key: KeyObject } | undefined {
  try {
    const certificate = new X509Certificate(Buffer.from(base64, 'base64'));
    if (certificate.raw.toString('base64') !== base64) return undefined;
    return { certificate, key: certificate.publicKey };
  } catch {
    return undefined;
  }
}

function isAccepted({ asymmetricKeyType: type, asymmetricKeyDetails: details }: KeyObject): boolean {
  const { namedCurve = '', modulusLength = 0 } = details ?? {};
  if (type === 'ec') return ['prime256v1', 'secp384r1', 'secp521r1'].includes(namedCurve);
  return type === 'ed25519' || (type === 'rsa' && modulusLength >= 2048);
}
