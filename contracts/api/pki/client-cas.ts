import { type KeyObject, X509Certificate } from 'node:crypto';
import { type FieldProblem, InvalidRequestError } from '../../lib/errors.ts';
import { base64Of, meaningOfCas } from '../../spec/client-cas.ts';
import { convertKey, type GoProblem, goProblem } from './go-certificate.ts';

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

/** Signs the same name and key again, so the client certificates that exist stay valid. */
const reissue = (options: string): string =>
  `openssl x509 -in ca.pem ${options} -set_serial 1 -days 3650 -clrext -extfile <(echo basicConstraints=critical,CA:TRUE) -out fixed-ca.pem`;

const remedies: Readonly<Record<GoProblem['part'], string>> = {
  key: `${convertKey('ca-key.pem')} && ${reissue('-signkey fixed-key.pem')}`,
  name: reissue('-signkey ca-key.pem -subj /CN=my-ca'),
  other: reissue('-signkey ca-key.pem'),
};

/** Why a certificate cannot be a client CA, or undefined. */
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
  const refused = goProblem(certificate.raw);
  if (refused) return `${refused.cause}, which etcd refuses. To fix it: ${remedies[refused.part]}`;
  // Node calls the extended key usages `keyUsage`. Go applies those of a CA to every certificate below it.
  if (certificate.keyUsage?.some((usage) => clientUsages.includes(usage)) === false) {
    return 'cannot sign client certificates: its extended key usages lack clientAuth';
  }
  if (isAccepted(key)) return undefined;
  return 'has an unsupported key: use EC P-256, P-384 or P-521, Ed25519, or RSA of at least 2048 bits';
}

export function expiryProblem(pem: string, now: Date): string | undefined {
  const certificate = parse(base64Of(pem))?.certificate;
  const until = certificate && new Date(certificate.validTo);
  if (until === undefined || until > now) return undefined;
  return `expired on ${until.toISOString().slice(0, 10)}. To renew it: ${remedies.other}`;
}

/**
 * A CA that the tenant already has may have expired since, which must not block other changes.
 * @throws InvalidRequestError
 */
export function requireUnexpired(cas: readonly string[], now: Date, known: readonly string[] = []): void {
  for (const [index, pem] of cas.entries()) {
    const message = meaningOfCas(known).includes(base64Of(pem)) ? undefined : expiryProblem(pem, now);
    if (message !== undefined)
      throw new InvalidRequestError(`A client CA ${message}`, [
        { field: `spec.clientCas.${index}`, message },
      ]);
  }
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
