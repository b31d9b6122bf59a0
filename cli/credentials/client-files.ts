import { createPrivateKey, X509Certificate } from 'node:crypto';
import { lstat, mkdir, readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import {
  type Connection,
  type CredentialFiles,
  credentialFilesIn,
  type PresentConnection,
} from '../../contracts/api/connection/connection.ts';
import { clientTtl } from '../../contracts/api/pki/client-ttl.ts';
import { clientUrl } from '../../contracts/etcd/addresses.ts';
import { writeAtomically } from '../../contracts/lib/atomic-write.ts';
import { createKeyAndRequest, createRequest } from '../../contracts/pki/request.ts';
import type { Permissions } from '../../contracts/spec/users.ts';
import { withLock } from '../../node-image/binaries/lock.ts';
import type { Api } from '../deployment/api.ts';
import { CliError, invalidFields, unlessCliError, unlessSystemError } from '../system/errors.ts';
import { replaceContent } from '../system/replace-content.ts';
import type { World } from '../system/world.ts';
import { type InstalledClient, readInstalled } from './installed-client.ts';

export interface IssuedClient {
  readonly user: string;
  /** PEM. */
  readonly certificate: string;
  readonly caBundle: string;
  /** PKCS#8 PEM; absent when the caller brought a CSR. */
  readonly privateKey?: string;
  readonly notAfter: string;
}

export interface ClientRequest {
  readonly user: string;
  readonly ttlSeconds: number;
  /**
   * False leaves the common name out, for clients of etcd's JSON gateway.
   * @default true
   */
  readonly commonName?: boolean;
  /** What the request says about the etcd user. */
  readonly etcdUser?: {
    readonly createUser?: 'required' | 'never';
    readonly permissions?: Permissions;
    readonly passwordHash?: string;
  };
}

/** How to reach the cluster: by its stable DNS name, and by its members' current addresses. */
export async function currentConnection(api: Api, tenantId: string): Promise<PresentConnection> {
  const connection = await api.call('getConnection', { tenantId, query: { endpoints: 'members' } });
  return {
    ...connection,
    endpoints: [clientUrl(connection.dnsName)],
    memberEndpoints: connection.endpoints,
  };
}

/** A certificate request for this key, or for a new one. */
export function keyFor(user: string, key?: string): { key: string; csr: string } {
  if (key === undefined) return createKeyAndRequest(user);
  const existing = createPrivateKey(key);
  if (existing.asymmetricKeyType !== 'ec' && existing.asymmetricKeyType !== 'rsa')
    throw new CliError('The key must be EC P-256, EC P-384 or RSA. Use another directory.');
  return { key, csr: createRequest(existing, user) };
}

/**
 * Gets a certificate for the kept key. If there is none, or the API refuses it as revoked, a new key is created.
 * @returns the certificate with its key
 */
export async function certifyKey<T>(
  user: string,
  kept: string | undefined,
  issue: (csr: string) => Promise<T>,
): Promise<T & { privateKey: string }> {
  const { key, csr } = keyFor(user, kept);
  try {
    return { ...(await issue(csr)), privateKey: key };
  } catch (error) {
    if (kept === undefined || !(error instanceof CliError) || error.code !== 'key-revoked') throw error;
    return certifyKey(user, undefined, issue);
  }
}

/** The credentials in the folder, if they are an unexpired certificate of the requested user and its key. */
async function validClientIn(
  world: World,
  folder: string,
  { user, commonName = true }: ClientRequest,
): Promise<InstalledClient | undefined> {
  const installed = await readInstalled(folder).catch(unlessCliError);
  if (!installed?.key || installed.user !== (commonName ? user : undefined)) return undefined;
  return installed.notAfter <= world.now() ? undefined : installed;
}

/**
 * The key of the same user's valid certificate in the folder. Two files cannot be replaced at once, so a client that
 * reads them while both change would find a pair that does not match.
 */
async function keyToKeep(world: World, api: Api, tenantId: string, request: ClientRequest, folder: string) {
  const installed = await validClientIn(world, folder, request);
  return !installed || (await isRevoked(api, tenantId, installed)) ? undefined : installed.key;
}

/** Asks the API for a certificate. Without a CSR the private key is made on this machine, and never leaves it. */
export async function issueClient(
  world: World,
  api: Api,
  tenantId: string,
  options: ClientRequest & { csr?: string; shareable?: boolean },
  /** The folder that the certificate is for. */
  folder?: string,
): Promise<IssuedClient> {
  const issue = (csr: string) => requestCertificate(api, tenantId, options, csr);
  if (options.csr !== undefined) return issue(options.csr);
  const kept = folder ? await keyToKeep(world, api, tenantId, options, folder) : undefined;
  const issued = await certifyKey(options.user, kept, issue);
  if (issued.privateKey === kept)
    world.output.err(`The key in ${folder} is kept. For a new one, delete client-key.pem first.`);
  return issued;
}

async function requestCertificate(
  api: Api,
  tenantId: string,
  options: ClientRequest & { shareable?: boolean },
  csr: string,
): Promise<IssuedClient> {
  const { privateKey: _never, ...issued } = await api.call('issueCredentials', {
    tenantId,
    body: {
      user: options.user,
      ttlSeconds: options.ttlSeconds,
      csr,
      ...(options.commonName === false ? { commonName: false } : {}),
      ...(options.shareable ? { shareable: true } : {}),
      ...options.etcdUser,
    },
  });
  return issued;
}

/** The contents of the files, as options for a TLS connection. */
export const readClientTls = async (files: CredentialFiles) => ({
  ca: await readFile(files.ca, 'utf8'),
  cert: await readFile(files.certificate, 'utf8'),
  key: await readFile(files.key, 'utf8'),
});

/** Writes ca.pem, client.pem and, when there is one, client-key.pem: the folder 0700, new files 0600. */
export const writeClient = (folder: string, client: IssuedClient): Promise<CredentialFiles> =>
  withFolderLock(folder, () => replaceFiles(folder, client));

/** Two writers at once could leave the key of one beside the certificate of the other. */
async function withFolderLock<T>(folder: string, write: () => Promise<T>): Promise<T> {
  try {
    await mkdir(folder, { recursive: true, mode: 0o700 });
    return await withLock(join(folder, '.nanny-lock'), () => {}, write);
  } catch (cause) {
    if (!(cause instanceof Error && 'syscall' in cause)) throw cause;
    throw new CliError(`The credentials cannot be written to ${folder}: ${cause.message}`, { cause });
  }
}

async function replaceFiles(folder: string, client: IssuedClient): Promise<CredentialFiles> {
  const files = credentialFilesIn(folder);
  await replaceFile(files.ca, client.caBundle);
  // The certificate last: a folder with a certificate in it is complete.
  if (client.privateKey) await replaceFile(files.key, client.privateKey);
  await replaceFile(files.certificate, client.certificate);
  return files;
}

async function replaceFile(file: string, text: string): Promise<void> {
  if (!(await lstat(file).catch(unlessSystemError))) return writePrivate(file, text);
  if ((await readFile(file, 'utf8').catch(unlessSystemError)) !== text) await replaceContent(file, text);
}

export const writePrivate = async (file: string, text: string): Promise<void> => writeAtomically(file, text);

export function cacheFolderOf(
  { target }: Api,
  tenantId: string,
  { user, commonName = true }: Pick<ClientRequest, 'user' | 'commonName'>,
): string {
  const name = user.replaceAll(/[^A-Za-z0-9._-]/g, '_');
  return join(target.cacheDir, tenantId, commonName ? name : `${name}+no-common-name`);
}

/** A cached certificate must remain valid for this long. */
const minValidityMs = 10 * 60_000;

/**
 * Credentials that the CLI keeps for itself, reissued when they are about to expire, are revoked or damaged, or belong
 * to another cluster of the same name.
 */
export async function cachedClient(
  world: World,
  api: Api,
  connection: Connection,
  options: ClientRequest,
): Promise<CredentialFiles> {
  const { user, etcdUser } = options;
  const folder = cacheFolderOf(api, connection.tenantId, options);
  const files = credentialFilesIn(folder);
  // Only a request for a certificate creates or checks the user.
  const needsRequest = etcdUser?.createUser === 'required';

  async function inspect(): Promise<{ isUsable: boolean; key?: string | undefined }> {
    const installed = await validClientIn(world, folder, options);
    if (!installed) return { isUsable: false };
    const leftMs = installed.notAfter.getTime() - world.now().getTime();
    const revoked = await isRevoked(api, connection.tenantId, installed);
    return {
      isUsable:
        !needsRequest && !revoked && installed.caBundle === connection.caBundle && leftMs > minValidityMs,
      // A running command may be reading the pair, so the key stays unless it may have leaked.
      ...(revoked === false && { key: installed.key }),
    };
  }

  // Without the lock, so that a usable cache may be read-only.
  if ((await inspect()).isUsable) return files;
  return withFolderLock(folder, async () => {
    // Another command may have renewed it while this one waited.
    const cached = await inspect();
    if (cached.isUsable) return files;
    const issue = (csr: string) => requestCertificate(api, connection.tenantId, options, csr);
    return replaceFiles(folder, await certifyKey(user, cached.key, issue));
  });
}

/**
 * Someone else may have revoked the certificate. If the list lacks it, it counts as revoked, because a new one costs
 * little.
 * @returns undefined if the caller cannot read the list
 */
async function isRevoked(
  api: Api,
  tenantId: string,
  { certificate }: InstalledClient,
): Promise<boolean | undefined> {
  const own = BigInt(`0x${certificate.serialNumber}`);
  const list = await api.call('listCredentials', { tenantId }).catch(unlessCliError);
  if (list === undefined) return undefined;
  return list.certificates.find(({ serialNumber }) => BigInt(`0x${serialNumber}`) === own)?.withdrawn ?? true;
}

/** Deletes revoked certificates from this machine. The next command that needs one asks for a new one. */
export async function forgetClients(
  { target }: Api,
  tenantId: string,
  serialNumbers: readonly string[],
): Promise<void> {
  const root = join(target.cacheDir, tenantId);
  for (const name of await readdir(root).catch(() => [])) {
    const file = credentialFilesIn(join(root, name)).certificate;
    const text = await readFile(file, 'utf8').catch(() => '');
    if (text === '') continue;
    const { serialNumber } = new X509Certificate(text);
    if (serialNumbers.includes(serialNumber.toLowerCase())) await rm(file, { force: true });
  }
}

/** For commands that create a tenant before they ask the API for a certificate. @throws CliError */
export function requireValidTtl(seconds: number): void {
  const { minSeconds, maxSeconds } = clientTtl;
  if (seconds >= minSeconds && seconds <= maxSeconds) return;
  throw invalidFields(
    [{ field: 'ttlSeconds', message: `must be from ${minSeconds} to ${maxSeconds}` }],
    'invalid-request',
  );
}
