import { X509Certificate } from 'node:crypto';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Answer } from '../../client/api/request.ts';
import { userSegment } from '../../contracts/api/access/user-segment.ts';
import { credentialFilesIn } from '../../contracts/api/connection/connection.ts';
import { certificatesIn } from '../../contracts/api/pki/bundle.ts';
import { backdateMs } from '../../contracts/api/pki/certificates.ts';
import { clientTtl } from '../../contracts/api/pki/client-ttl.ts';
import { messageOf } from '../../contracts/lib/errors.ts';
import { clientUserSchema } from '../../contracts/spec/users.ts';
import type { Api } from '../deployment/api.ts';
import { CliError, UsageError, unlessCliError } from '../system/errors.ts';
import { timedOutCode } from '../system/run-limited.ts';
import type { World } from '../system/world.ts';
import { certifyKey, writeClient } from './client-files.ts';
import { type InstalledClient, readIfThere, readInstalled } from './installed-client.ts';
import { renewerName } from './renewer-name.ts';
import { unescapedUser, userName } from './user-name.ts';

export interface RenewalOptions {
  readonly tenant?: string;
  readonly user?: string;
  readonly ttl?: number;
  readonly exec?: string;
  /** Seconds. */
  readonly execTimeout: number;
  readonly force?: boolean;
  readonly acceptNewCa?: boolean;
}

export interface RenewalResult {
  readonly tenantId: string;
  readonly user: string;
  /** Why it was renewed; null if it was not due. */
  readonly renewed: 'missing' | 'revoked' | 'expired' | 'CA rotated' | 'due' | 'moved' | 'forced' | null;
  readonly notAfter: string;
  readonly renewAt: string;
}

const ttlOf = ({ certificate, notAfter }: InstalledClient): number =>
  Math.max(
    clientTtl.minSeconds,
    (notAfter.getTime() - Date.parse(certificate.validFrom) - backdateMs) / 1000,
  );

/** At half of the lifetime. That leaves a quarter for retries before the expiry warning, and a quarter after it. */
const renewAtOf = (installed: InstalledClient): Date =>
  new Date(installed.notAfter.getTime() - (ttlOf(installed) * 1000) / 2);

/** Holds `true` if the CA has changed. It outlasts a crash or a failure, so that the next run repeats the command. */
const pendingFileIn = (folder: string): string => join(folder, '.exec-pending');

/** Renews the certificate in the folder if that is due. @throws CliError */
export async function renewIfDue(
  world: World,
  api: Api,
  folder: string,
  options: RenewalOptions,
): Promise<RenewalResult> {
  const installed = await readInstalled(folder);
  const { tenantId: named, user } = identify(folder, installed, options);
  // With --csr the key may be elsewhere, and a certificate for another key would lock its client out.
  if (installed && (await readIfThere(credentialFilesIn(folder).key)) === undefined)
    throw new UsageError(
      `${folder} has no client-key.pem. Put the key there, or delete client.pem to start with a new key.`,
    );
  const { tenantId, state } = await locate(api, named, user, installed);
  const renewal = { world, api, folder, options, tenantId, user };
  if (installed && options.acceptNewCa) await requireSameTenant(renewal, installed);
  else if (installed) requireKnownCa(folder, tenantId, installed, state.caBundle);
  const isMoved = tenantId !== installed?.tenantId && tenantId !== named;
  const renewed =
    reasonToRenew(installed, state, world.now()) ?? (isMoved ? 'moved' : options.force ? 'forced' : null);
  if (renewed !== null) await renew(renewal, installed, renewed);
  const current = (await readInstalled(folder))!;
  const isInUse = await runPending(renewal);
  const problem = await reportUse(renewal, current.certificate, isInUse, await renewerName(folder));
  if (problem && renewed !== null)
    world.output.err(
      `Warning: the expiry alarm may miss a failure of this renewer, because its report failed: ${problem}`,
    );
  return {
    tenantId,
    user,
    renewed,
    notAfter: current.notAfter.toISOString(),
    renewAt: renewAtOf(current).toISOString(),
  };
}

interface Renewal {
  readonly world: World;
  readonly api: Api;
  readonly folder: string;
  readonly options: RenewalOptions;
  readonly tenantId: string;
  readonly user: string;
}

const serialOf = (certificate: X509Certificate): string => certificate.serialNumber.toLowerCase();

/** Follows the tenant's moves within this deployment. Credentials go to another one only if the user names it. */
async function locate(api: Api, first: string, user: string, installed: InstalledClient | undefined) {
  const query = { serialNumber: installed && serialOf(installed.certificate) };
  const asked = new Set<string>();
  for (let tenantId = first; ; ) {
    asked.add(tenantId);
    try {
      return {
        tenantId,
        state: await api.call('getRenewalState', { tenantId, user: userSegment(user), query }),
      };
    } catch (error) {
      const next = error instanceof CliError ? nextToAsk(api, error, tenantId, installed) : undefined;
      if (next === undefined || asked.has(next)) throw error;
      tenantId = next;
    }
  }
}

/** @throws CliError if the tenant has moved to another deployment */
function nextToAsk(
  api: Api,
  { movedTo, code, message }: CliError,
  asked: string,
  installed: InstalledClient | undefined,
): string | undefined {
  // The new tenant of an aborted move is gone, and its CA names the old one.
  if (movedTo === undefined)
    return code === 'not-found' && asked === installed?.tenantId ? installed.caTenantId : undefined;
  if (movedTo.url === api.target.url) return movedTo.tenantId;
  throw new CliError(`${message} Renew there, with: --url ${movedTo.url} --tenant ${movedTo.tenantId}`, {
    code: 'moved',
    movedTo,
  });
}

async function renew(
  renewal: Renewal,
  installed: InstalledClient | undefined,
  reason: RenewalResult['renewed'],
): Promise<void> {
  const { api, folder, options, tenantId, user } = renewal;
  // A revoked key may have leaked, and the revocation of an expired certificate is no longer listed.
  const kept = reason === 'revoked' || reason === 'expired' ? undefined : installed?.key;
  const body = {
    renews: installed && serialOf(installed.certificate),
    ttlSeconds: options.ttl ?? (installed && ttlOf(installed)),
    commonName: installed === undefined || installed.user !== undefined,
  };
  await requireWritable(folder);
  const issued = await certifyKey(user, kept, (csr) =>
    api.call('issueUserCertificate', { tenantId, user: userSegment(user), body: { ...body, csr } }),
  );
  await reportUse(renewal, new X509Certificate(issued.certificate), false);
  if (options.exec !== undefined && (await readIfThere(pendingFileIn(folder))) !== 'true')
    await writeFile(pendingFileIn(folder), String(issued.caBundle !== installed?.caBundle));
  await writeClient(folder, issued);
}

/** A policy may refuse this, which must not stop a renewal. @returns why it failed */
async function reportUse(
  { api, tenantId, user }: Renewal,
  certificate: X509Certificate,
  isInUse: boolean,
  holder?: string,
) {
  const body = { serialNumber: serialOf(certificate), isInUse, holder };
  return api.call('reportCertificateUse', { tenantId, user: userSegment(user), body }).then(
    () => undefined,
    (error: unknown) => unlessCliError(error) ?? messageOf(error),
  );
}

/** Without the check of the CA, only the name shows that the directory belongs to this tenant. */
async function requireSameTenant(
  { api, folder, tenantId, user }: Renewal,
  installed: InstalledClient,
): Promise<void> {
  if (tenantId === installed.tenantId) return;
  const successor = await locate(api, installed.tenantId!, user, installed).catch(unlessCliError);
  if (tenantId !== successor?.tenantId) throw belongsToOther(folder, installed, user, 'tenant');
}

const belongsToOther = (
  folder: string,
  installed: InstalledClient,
  user: string,
  option: 'tenant' | 'user',
) =>
  new UsageError(
    `The certificate in ${folder} is for user "${installed.user ?? user}" of "${installed.tenantId}". For another user or tenant, use another directory, or delete client.pem.`,
    [option],
  );

function identify(folder: string, installed: InstalledClient | undefined, options: RenewalOptions) {
  const { tenant: tenantId = installed?.tenantId, user: typed } = options;
  const readUser = installed ? unescapedUser : userName;
  const user = typed === undefined ? installed?.user : readUser(typed);
  if (installed && installed.tenantId === undefined) {
    throw new UsageError(
      `The certificate in ${folder} is not signed directly by a tenant's CA. If it is from "nanny kubernetes --events", repeat that command to renew it.`,
    );
  }
  if (tenantId === undefined || user === undefined) {
    throw new UsageError(
      installed
        ? `The certificate in ${folder} has no common name. Give its user with --user.`
        : `${folder} has no client.pem. To get a first certificate, give --tenant and --user.`,
    );
  }
  const invalid = clientUserSchema.safeParse(user).error?.issues[0]?.message;
  if (invalid !== undefined) throw new UsageError(`The user "${user}" ${invalid}.`);
  if (installed && user !== (installed.user ?? user)) throw belongsToOther(folder, installed, user, 'user');
  return { tenantId, user };
}

const isSignedBy = ({ certificate }: InstalledClient, ca: string): boolean =>
  certificate.verify(new X509Certificate(ca).publicKey);

const isTrusted = (installed: InstalledClient, caBundle: string): boolean =>
  certificatesIn(caBundle).some((ca) => isSignedBy(installed, ca));

/** A wrong context must not replace working credentials with those of another deployment's tenant of the same name. */
function requireKnownCa(
  folder: string,
  tenantId: string,
  installed: InstalledClient,
  caBundle: string,
): void {
  if (isTrusted(installed, caBundle)) return;
  throw new CliError(
    `"${tenantId}" does not trust the CA of the certificate in ${folder}. Check that this is the right tenant and deployment. If its CA was replaced or the tenant was created again, add --accept-new-ca.`,
    { code: 'unknown-ca' },
  );
}

function reasonToRenew(installed: InstalledClient | undefined, state: Answer<'RenewalState'>, now: Date) {
  if (installed?.key === undefined) return 'missing';
  // Retiring a CA revokes all of its certificates.
  if (state.isRevoked || !isTrusted(installed, state.caBundle)) return 'revoked';
  if (installed.notAfter <= now) return 'expired';
  if (installed.caBundle !== state.caBundle || !isSignedBy(installed, state.signer)) return 'CA rotated';
  return renewAtOf(installed) <= now ? 'due' : undefined;
}

/** Otherwise every retry would issue a certificate that is never installed. */
async function requireWritable(folder: string): Promise<void> {
  const probe = join(folder, `.probe.${process.pid}`);
  try {
    await mkdir(folder, { recursive: true, mode: 0o700 });
    await writeFile(probe, Buffer.alloc(16_384)).finally(() => rm(probe, { force: true }));
  } catch (cause) {
    throw new CliError(`The credentials cannot be written to ${folder}: ${messageOf(cause)}`, { cause });
  }
}

/** @returns false if the command is due, but this run has none */
async function runPending({ world, folder, options: { exec, execTimeout } }: Renewal): Promise<boolean> {
  const caChanged = await readIfThere(pendingFileIn(folder));
  if (caChanged === undefined) return true;
  if (exec === undefined) {
    world.output.err(
      `Warning: the --exec command of an earlier run has not succeeded. If the client has loaded the new certificate, delete ${pendingFileIn(folder)} and run this again.`,
    );
    return false;
  }
  const env = { ...world.env, NANNY_CERT_DIR: folder, NANNY_CA_CHANGED: caChanged };
  // Its output must not mix with that of --json.
  const code = await world.run('/bin/sh', ['-c', `exec >&2\n${exec}`], env, execTimeout * 1_000);
  if (code !== 0) {
    const failure =
      code === timedOutCode ? `timed out (--exec-timeout ${execTimeout}s)` : `ended with code ${code}`;
    throw new CliError(
      `The certificate is renewed, but the command of --exec ${failure}. The next run repeats it.`,
      { code: 'exec-failed' },
    );
  }
  await rm(pendingFileIn(folder), { force: true });
  return true;
}
