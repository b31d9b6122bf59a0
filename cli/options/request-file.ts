import { Pkcs10CertificateRequest } from '../../contracts/api/pki/x509.ts';
import { type Block, blocksIn, toPem } from '../credentials/pem.ts';
import { CliError, UsageError } from '../system/errors.ts';
import { readInput } from '../system/read-input.ts';

const subjectsShown = 5;

/**
 * The one certificate request of a file, in PEM. Nothing else that the file holds is ever sent.
 * @throws CliError that names what the file holds instead
 */
export async function readRequestFile(file: string): Promise<string> {
  let bytes: Buffer;
  try {
    bytes = await readInput(file, 'pem');
  } catch (cause) {
    throw new CliError(`The certificate request ${file} cannot be read: ${(cause as Error).message}`, {
      cause,
    });
  }
  const blocks = blocksIn(bytes);
  const requests = blocks.filter(({ label }) => label === 'CERTIFICATE REQUEST');
  const [first, ...others] = [...new Set(requests.map(toPem))];
  if (first === undefined) throw new UsageError(`${file} ${describeContent(file, blocks)}`);
  const subjects = [first, ...others.slice(0, subjectsShown - 1)].map((pem) => subjectOf(file, pem));
  if (others.length === 0) return first;
  throw new UsageError(
    `${file} holds ${others.length + 1} certificate requests: ${subjects.join('; ')}${others.length < subjectsShown ? '' : '; …'}. Nothing was sent. ` +
      'Put the intended request in a separate file.',
  );
}

function subjectOf(file: string, pem: string): string {
  try {
    return new Pkcs10CertificateRequest(pem).subject || 'one without a subject';
  } catch {
    throw new UsageError(
      `The certificate request in ${file} is damaged: its content is not PKCS#10. Nothing was sent. Make it again, or copy it again as a whole.`,
    );
  }
}

function describeContent(file: string, blocks: readonly Block[]): string {
  const has = (end: string) => blocks.some(({ label }) => label.endsWith(end));
  if (has('PRIVATE KEY')) {
    return (
      'holds a private key, not a certificate request (PKCS#10). Nothing was sent. ' +
      `Make a request with it: openssl req -new -key ${file} -subj /CN=client`
    );
  }
  const instead = has('CERTIFICATE') ? 'a certificate, not' : has('PUBLIC KEY') ? 'a public key, not' : 'no';
  const article = instead === 'no' ? '' : ' a';
  return `holds ${instead}${article} certificate request (PKCS#10, in PEM or DER). Nothing was sent.`;
}
