import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { credentialFilesIn } from '../../contracts/api/connection/connection.ts';
import { CliError } from '../system/errors.ts';

/** The credentials in a directory. The certificate says all that a renewal has to keep, so there is no file of settings. */
export interface InstalledClient {
  readonly certificate: X509Certificate;
  readonly caBundle: string;
  /** Undefined unless the directory has the certificate's key. */
  readonly key: string | undefined;
  /** Undefined unless a tenant's CA has signed it directly. */
  readonly tenantId: string | undefined;
  /** The tenant that has created the CA. It differs after a move. */
  readonly caTenantId: string | undefined;
  /** Undefined without a common name. */
  readonly user: string | undefined;
  readonly notAfter: Date;
}

export const readIfThere = (file: string): Promise<string | undefined> =>
  readFile(file, 'utf8').catch((cause: NodeJS.ErrnoException) => {
    if (cause.code === 'ENOENT') return undefined;
    throw new CliError(`${file} cannot be read: ${cause.message}`, { cause });
  });

/** @returns undefined if the directory has no certificate @throws CliError */
export async function readInstalled(folder: string): Promise<InstalledClient | undefined> {
  const files = credentialFilesIn(folder);
  const [pem, key, caBundle = ''] = await Promise.all(
    [files.certificate, files.key, files.ca].map(readIfThere),
  );
  if (pem === undefined) return undefined;
  const certificate = parsed(files.certificate, 'a certificate', () => new X509Certificate(pem));
  const fits =
    key !== undefined &&
    certificate.checkPrivateKey(parsed(files.key, 'an unencrypted key', () => createPrivateKey(key)));
  const caTenantId = /^CN=([a-z0-9-]+) etcd CA$/m.exec(certificate.issuer)?.[1];
  return {
    certificate,
    caBundle,
    key: fits ? key : undefined,
    tenantId:
      /^URI:urn:etcd-nanny:tenant:([a-z0-9-]+)$/.exec(certificate.subjectAltName ?? '')?.[1] ?? caTenantId,
    caTenantId,
    user: /^CN=(.*)$/m.exec(certificate.subject)?.[1],
    notAfter: new Date(certificate.validTo),
  };
}

function parsed<T>(file: string, what: string, parse: () => T): T {
  try {
    return parse();
  } catch (cause) {
    throw new CliError(`${file} is not ${what} in PEM. Move it away to get a new one.`, { cause });
  }
}
