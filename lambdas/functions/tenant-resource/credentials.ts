import { X509Certificate } from 'node:crypto';
import * as z from 'zod';
import type { ApiClient } from '../../../client/api/client.ts';
import type { Body } from '../../../client/api/request.ts';
import { type Connection, connectionSchema } from '../../../contracts/api/connection/connection.ts';
import { clientUrl } from '../../../contracts/etcd/addresses.ts';
import { TransientError } from '../../../contracts/lib/errors.ts';
import type { SecretVault } from '../../adapters/secrets-manager-vault.ts';
import { ApiRefusal } from '../../adapters/tenant-api-client.ts';
import type { Clock } from '../../engine/ports/clock.ts';
import { type AccessSpec, isFirstCertificate, keepPassword, userOf } from './client-user.ts';
import type { WantedCredentials } from './request.ts';

/** The contents of the secret: everything that a client needs. The field names match the API's. */
export const storedSchema = z.object({
  tenantId: z.string(),
  /** Id of the tenant, because names are used again. Absent in secrets of older releases. */
  id: z.string().optional(),
  user: z.string(),
  certificate: z.string(),
  privateKey: z.string(),
  caBundle: z.string(),
  issuedAt: z.iso.datetime(),
  notAfter: z.iso.datetime(),
  lifeDays: z.int(),
  /** The password of the user in etcd, if the certificate has no common name. It is kept on renewal. */
  password: z.string().optional(),
  /** Comma-separated, as etcd clients take it. Holds the DNS name, because member addresses change. */
  endpoints: z.string(),
  /** A stable URL that does not depend on the members. */
  dnsEndpoint: z.string(),
  dnsName: z.string(),
  clusterId: z.string(),
  /** The digest of the properties of an update that was refused because the tenant has moved. */
  refusedUpdate: z.string().optional(),
});
export type Stored = z.infer<typeof storedSchema>;

/** Not strict, because a later API may send more fields. */
const answerSchema = z.object(connectionSchema.shape);
const listSchema = z.object({
  certificates: z.array(z.object({ serialNumber: z.string(), withdrawn: z.boolean() })),
});
const issuedSchema = z.object({ certificate: z.string(), caBundle: z.string(), notAfter: z.iso.datetime() });

export interface CredentialsDeps {
  readonly api: ApiClient;
  readonly vault: SecretVault;
  readonly clock: Clock;
  /** Generates a private key, which is written only to the secret, and a certificate request for it. */
  readonly createKey: (user: string) => Promise<{ key: string; csr: string }>;
  readonly createPassword: () => string;
}

/** Why a new certificate is needed; undefined if the stored one is still usable. */
export function staleness(
  stored: Stored | undefined,
  wanted: WantedCredentials,
  caBundle: string,
  now: Date,
): string | undefined {
  if (stored === undefined) return 'there are none yet';
  if (stored.tenantId !== wanted.TenantId) return `the secret has those of tenant "${stored.tenantId}"`;
  if (stored.user !== userOf(wanted, stored)) return `the secret has those of user "${stored.user}"`;
  if ((stored.password === undefined) !== wanted.CommonName)
    return `their certificate is to have ${wanted.CommonName ? 'a' : 'no'} common name`;
  if (stored.lifeDays !== wanted.CredentialsDays) return 'the template asks for another lifetime';
  if (stored.caBundle !== caBundle) return 'the certificate authorities have changed';
  const [from, to] = [Date.parse(stored.issuedAt), Date.parse(stored.notAfter)];
  return now.getTime() >= from + ((to - from) * 2) / 3
    ? 'two thirds of their lifetime have passed'
    : undefined;
}

/** The credentials in the secret, or undefined if it contains anything else. */
export const storedIn = async (vault: SecretVault, secretArn: string): Promise<Stored | undefined> =>
  storedSchema.safeParse(parse(await vault.read(secretArn))).data;

/** The cluster's address and identity. */
export type Where = Pick<Stored, 'endpoints' | 'dnsEndpoint' | 'dnsName' | 'clusterId' | 'id'>;

/** Made of the DNS name alone, because the members' addresses change. */
const whereOf = ({ dnsName, clusterId }: Connection, id: string | undefined): Where => {
  const dnsEndpoint = clientUrl(dnsName);
  return { endpoints: dnsEndpoint, dnsEndpoint, dnsName, clusterId, ...(id && { id }) };
};

/**
 * Updates the secret if necessary. The caller has verified that the tenant belongs to this stack.
 * @returns the cluster's address, and what was written and why
 * @throws TransientError while the tenant's CA is being rotated
 */
export async function keepCredentials(
  wanted: WantedCredentials,
  deps: CredentialsDeps,
  { id, spec }: { readonly id: string; readonly spec: AccessSpec },
): Promise<{ where: Where; written?: string }> {
  const known = await storedIn(deps.vault, wanted.SecretArn);
  const connection = await connect(wanted.TenantId, deps.api);
  if (connection === undefined) {
    // The tenant is hibernated. The secret's contents become valid again when it wakes.
    if (known?.tenantId === wanted.TenantId) return { where: known };
    throw new TransientError(
      `Tenant "${wanted.TenantId}" has no cluster to connect to now. Is it hibernated?`,
    );
  }
  const where = whereOf(connection, id);
  const stale = staleness(known, wanted, connection.caBundle, deps.clock.now());
  const why =
    stale ?? (known && (await isRevoked(known, deps.api)) ? 'their certificate was revoked' : undefined);
  const user = userOf(wanted, known);
  const isFirst = isFirstCertificate(wanted, known);
  const { password, passwordHash } = await loginOf(wanted, known, deps);
  if (known !== undefined && why === undefined) {
    const moved = Object.entries(where).some(([name, value]) => known[name as keyof Where] !== value);
    if (!moved) return { where };
    await deps.vault.write(wanted.SecretArn, JSON.stringify({ ...known, ...where } satisfies Stored));
    const what = known.id === where.id ? 'the endpoints, which have changed' : 'the id of the tenant';
    return { where, written: what };
  }
  const { key, csr } = await deps.createKey(user);
  const issuedAt = deps.clock.now().toISOString();
  const body = {
    user,
    ttlSeconds: wanted.CredentialsDays * 86_400,
    csr,
    commonName: wanted.CommonName,
    ...(spec.auth === 'on' &&
      (isFirst ? { createUser: 'required' as const, passwordHash } : { createUser: 'never' as const })),
  };
  const { certificate, caBundle, notAfter } = await issue(wanted.TenantId, body, deps.api);
  const stored: Stored = {
    tenantId: wanted.TenantId,
    user,
    certificate,
    privateKey: key,
    caBundle,
    issuedAt,
    notAfter,
    lifeDays: wanted.CredentialsDays,
    ...(password && { password }),
    ...where,
  };
  await deps.vault.write(wanted.SecretArn, JSON.stringify(stored));
  return { where, written: `new credentials until ${notAfter}, because ${why}` };
}

/** The password of a client without a common name. */
async function loginOf(
  wanted: WantedCredentials,
  known: Stored | undefined,
  { api, createPassword }: CredentialsDeps,
): Promise<{ password?: string; passwordHash?: string | undefined }> {
  if (wanted.CommonName) return {};
  const kept = isFirstCertificate(wanted, known) ? undefined : known?.password;
  const password = kept ?? createPassword();
  const login = { user: userOf(wanted, known), password, isNew: kept === undefined };
  return { password, passwordHash: await keepPassword(api, wanted.TenantId, login) };
}

/** Whether the certificate was revoked. Members then reject it, and clients that read the secret need a new one. */
async function isRevoked({ tenantId, certificate }: Stored, api: ApiClient): Promise<boolean> {
  try {
    const list = await api.call('listCredentials', { tenantId });
    const own = new X509Certificate(certificate).serialNumber.toLowerCase();
    return listSchema.parse(list).certificates.some((one) => one.withdrawn && one.serialNumber === own);
  } catch (error) {
    // A new permission may take a while to apply. The next check is tomorrow.
    if (error instanceof ApiRefusal) return false;
    throw error;
  }
}

/** Undefined while there is no cluster. */
async function connect(tenantId: string, api: ApiClient): Promise<Connection | undefined> {
  try {
    return answerSchema.parse(await api.call('getConnection', { tenantId }));
  } catch (error) {
    if (error instanceof ApiRefusal && error.code === 'still-creating') return undefined;
    throw error;
  }
}

async function issue(tenantId: string, body: Body<'CredentialsRequest'>, api: ApiClient) {
  try {
    return issuedSchema.parse(await api.call('issueCredentials', { tenantId, body }));
  } catch (error) {
    // The CA is being rotated or has not been created yet. Both take minutes.
    const soon =
      error instanceof ApiRefusal && ['operation-under-way', 'still-creating'].includes(error.code);
    throw soon ? new TransientError(error.message, { cause: error }) : error;
  }
}

function parse(text: string | undefined): unknown {
  try {
    return JSON.parse(text ?? '');
  } catch {
    // Whatever the secret held before the first credentials.
    return undefined;
  }
}
