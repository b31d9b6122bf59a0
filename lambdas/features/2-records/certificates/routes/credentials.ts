import * as z from 'zod';
import { clientTtl } from '../../../../../contracts/api/pki/client-ttl.ts';
import { ConflictError } from '../../../../../contracts/lib/errors.ts';
import { isSameValue } from '../../../../../contracts/lib/same-value.ts';
import { hourMs } from '../../../../../contracts/lib/time-units.ts';
import { clientUserSchema } from '../../../../../contracts/spec/users.ts';
import type { ApiDeps } from '../../../../api-kit/deps.ts';
import { type Context, endpoint } from '../../../../api-kit/endpoint.ts';
import { recordRequest, requestBackupSoon, requestReconcile } from '../../../../api-kit/operations.ts';
import { plainBody } from '../../../../api-kit/plain-body.ts';
import { ApiError } from '../../../../api-kit/problem.ts';
import { requireAccepted } from '../../../../api-kit/refusals.ts';
import { credentialsAnswerSchema } from '../../../../api-kit/schemas.ts';
import { changeTenant, requireTenant } from '../../../../api-kit/tenant-access.ts';
import type { CertificateAuthority, ClientCertificate } from '../../../../engine/ports/pki.ts';
import type { ClientRecord, Expiries, Pki } from '../../../../model/record/certificates.ts';
import { maxClientsKept } from '../../../../model/record/certificates.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import {
  addUserOf,
  awaitUserOf,
  inTurnOfUser,
  needsNoKeys,
  userRequestSchema,
} from '../../../1-cluster/users/routes/first-certificate.ts';
import { isDescriptorPending } from '../../backup/descriptor.ts';
import { clientsAuthority } from '../ca.ts';
import { changesExpiries, type Dismissed, expiringOf, isWatched } from '../expiry.ts';
import { refreshExpiries } from '../sweep.ts';

const ttlText = `must be whole seconds from ${clientTtl.minSeconds} (1 hour) to ${clientTtl.maxSeconds} (1 year)`;

export const credentialsBodySchema = z.strictObject({
  user: clientUserSchema,
  /** False: no common name, for clients of etcd's JSON gateway, which rejects common names once auth is enabled. */
  commonName: z.boolean().default(true),
  ttlSeconds: z
    .int(ttlText)
    .min(clientTtl.minSeconds, ttlText)
    .max(clientTtl.maxSeconds, ttlText)
    .default(clientTtl.defaultSeconds),
  /** PKCS#10 in PEM. If it is omitted, a key is generated for the caller. */
  csr: z.string().max(8192).optional(),
  /** Allows other tenants to accept the certificate. `certificate` then includes its issuer. */
  shareable: z.boolean().optional(),
  ...userRequestSchema.shape,
});

export const postCredentials = endpoint({
  method: 'post',
  path: '/v1/tenants/{tenantId}/credentials',
  operationId: 'issueCredentials',
  schemaNames: { request: 'CredentialsRequest' },
  access: { role: 'owner', scope: 'tenant' },
  summary: 'Issue a client certificate',
  description:
    'With a CSR, the private key never leaves the caller. Without a CSR, a key is generated and returned once. It ' +
    'is never stored, so repeating the request with the same Idempotency-Key returns 409. The user is the common ' +
    'name. `"commonName": false` omits it, for clients of the etcd JSON gateway (Patroni, APISIX), which ' +
    'authenticate with a user name and password. The first certificate for a name creates its etcd user, and the ' +
    'answer waits up to 8 s for a running cluster to have it, unless several other new users are waiting.',
  body: plainBody(credentialsBodySchema),
  answers: { 200: { description: 'The certificate', schema: credentialsAnswerSchema } },
  refusals: [404, 409, 413, 415, 422],
  issuesSecretOnce: true,
  async handle({ params: { tenantId }, body }, context) {
    const { deps, caller } = context;
    const { user, ttlSeconds, csr, commonName, shareable } = body;
    const known = await requireTenant(deps, tenantId);
    requireAccepted(known, 'issue');
    const made = csr === undefined ? await deps.pki.createClientKey(user) : undefined;
    const request = csr ?? made!.csr;
    const { issued, caBundle } = await inTurnOfUser(context, known, body, () =>
      signedFor(context, tenantId, async (ca) => {
        const subject = { commonName, tenantId };
        if (shareable) requireIssuers(deps, tenantId, ca.certificate);
        const sign = shareable ? 'signShareableClient' : 'signClient';
        const signed = await deps.pki[sign](ca, user, request, ttlSeconds, subject);
        // A request that cannot be signed creates no user, and one whose user is refused lists no certificate.
        await addUserOf(context, tenantId, body);
        return { user, commonName, noKeys: needsNoKeys(body), ...signed };
      }),
    );
    await recordRequest(
      context,
      tenantId,
      `Client certificate ${issued.serialNumber} issued for user "${user}"${commonName ? '' : ' (without a common name)'} until ${issued.notAfter}, requested by ${caller.arn}`,
      'certificate-issued',
    );
    await awaitUserOf(context, tenantId, body);
    return {
      status: 200,
      isSecret: made !== undefined,
      body: {
        user,
        certificate: issued.certificate,
        caBundle,
        ...(made ? { privateKey: made.key } : {}),
        notAfter: issued.notAfter,
      },
    };
  },
});

/** @throws ApiError if the CA was created by a release without shareable certificates */
export function requireIssuers({ pki }: ApiDeps, tenantId: string, certificate: string): void {
  if (pki.maySignIssuers(certificate)) return;
  throw new ApiError(
    'not-available',
    `The certificate authority of "${tenantId}" was created by a release that could not share certificates between tenants. ` +
      `Rotate it (existing clients keep working): nanny cert rotate-ca ${tenantId} --wait`,
  );
}

/**
 * Signs a client certificate and stores its expiry in the record, because a rotation trusts the old CA until its last
 * certificate has expired. If a rotation replaces the CA in the meantime, the new CA signs again.
 */
export async function signedFor<
  T extends ClientCertificate & {
    readonly user: string;
    readonly commonName?: boolean;
    readonly series?: string;
    readonly noKeys?: boolean;
  },
>(
  { deps, caller }: Context,
  tenantId: string,
  sign: (ca: CertificateAuthority) => Promise<T>,
): Promise<{ issued: T; caBundle: string }> {
  const known = await requireTenant(deps, tenantId);
  let signer = clientsAuthority(pkiOf(known));
  for (;;) {
    const key = await deps.keyVault.decrypt(tenantId, 'ca', signer.caKey);
    const issued = await sign({ certificate: signer.certificate, key });
    requireUnrevokedKey(known, issued.keyHash);
    const signed = signer;
    const { tenant, changed } = await changeTenant(deps, tenantId, (newest) =>
      withClient(newest, signed.caKey, issued.user, issued.notAfter),
    );
    const pki = pkiOf(tenant);
    signer = clientsAuthority(pki);
    if (signer.caKey !== signed.caKey) continue;
    // Record the certificate before returning it. Otherwise it could not be revoked by user or serial number.
    const client = {
      tenantId,
      id: tenant.id,
      issuer: deps.pki.fingerprint(signed.certificate),
      user: issued.user,
      serialNumber: issued.serialNumber,
      keyHash: issued.keyHash,
      issuedAt: deps.clock.now().toISOString(),
      notAfter: issued.notAfter,
      requestedBy: caller.arn,
      ...(issued.series && { series: issued.series }),
      ...(issued.noKeys && { noKeys: true as const }),
      ...(issued.commonName === false && { commonName: false as const }),
    };
    await deps.store.putClient(client);
    // A concurrent revocation of the key either finds this entry, or is found here.
    requireUnrevokedKey(await requireTenant(deps, tenantId), issued.keyHash);
    if (isWatched(client)) await noteNewClient(deps, tenant, client);
    // The backup function adds it to the descriptor.
    if (changed) await requestBackupSoon(deps, tenant);
    return { issued, caBundle: pki.caBundle };
  }
}

/** @throws ApiError `key-revoked` */
function requireUnrevokedKey({ tenantId, pki }: TenantRecord, keyHash: string): void {
  if (pki?.revoked?.keys?.[keyHash] === undefined) return;
  throw new ApiError(
    'key-revoked',
    `This key has been revoked in "${tenantId}", and gets no further certificate. Create a new key.`,
  );
}

/** The certificate is recorded, so its caller gets it even if other writers keep winning. The daily refresh then adds it. */
async function noteNewClient(deps: ApiDeps, tenant: TenantRecord, client: ClientRecord): Promise<void> {
  try {
    await noteExpiries(deps, tenant, [], ({ expiries }) => changesExpiries(expiries, client));
  } catch (error) {
    if (!(error instanceof ConflictError)) throw error;
  }
}

/** Updates the expiry warnings after a change of the client records. The sweep then updates their alarm. */
export async function noteExpiries(
  deps: ApiDeps,
  before: TenantRecord,
  dismissed?: Dismissed,
  isNeeded?: (tenant: TenantRecord) => boolean,
): Promise<Expiries | undefined> {
  const after = await refreshExpiries(deps, before.tenantId, dismissed, isNeeded);
  const warns = (tenant: TenantRecord) => expiringOf(tenant, deps.clock.now()).length > 0;
  if (after !== undefined && warns(before) !== warns(after)) await requestReconcile(deps, after, 'sweep');
  return after?.expiries;
}

/**
 * The record with this certificate's expiry, rounded up to the full hour so that not every certificate costs a write.
 * Undefined if there is nothing to write.
 */
export function withClient(
  tenant: TenantRecord,
  caKey: string,
  user: string,
  notAfter: string,
): TenantRecord | undefined {
  const pki = pkiOf(tenant);
  if (clientsAuthority(pki).caKey !== caKey) return undefined;
  const until = new Date(Math.ceil(Date.parse(notAfter) / hourMs) * hourMs).toISOString();
  const { rollover, issued = 0 } = pki;
  const counted = counting(rollover?.phase === 'grace' ? rollover.authority : pki, user, until);
  // Each new certificate has to reach the descriptor, the tenant's copy in S3. Raising `issued` makes a write of it due,
  // which is unnecessary if one is pending anyway.
  if (counted === undefined && isDescriptorPending(tenant)) return undefined;
  const changed =
    rollover?.phase === 'grace'
      ? { rollover: { ...rollover, authority: { ...rollover.authority, ...counted } } }
      : counted;
  return { ...tenant, pki: { ...pki, ...changed, issued: issued + 1 } };
}

type Counted = Pick<Pki, 'clientsUntil' | 'clients'>;

/** The last expiry of all certificates of a CA, and of each user's, with a new one. Undefined if neither changes. */
function counting({ clientsUntil, clients }: Counted, user: string, until: string): Counted | undefined {
  const expiries = new Map(Object.entries(clients ?? {}));
  // A record without `clientsUntil` gets none: certificates that were issued before would be forgotten.
  const isLast = clientsUntil !== undefined && clientsUntil < until;
  if ((expiries.get(user) ?? '') < until) expiries.set(user, until);
  const latest = [...expiries].sort(([, a], [, b]) => b.localeCompare(a)).slice(0, maxClientsKept);
  const kept = Object.fromEntries(latest);
  if (!isLast && isSameValue(kept, clients)) return undefined;
  return { ...(isLast && { clientsUntil: until }), clients: kept };
}

export function pkiOf(tenant: TenantRecord): NonNullable<TenantRecord['pki']> {
  requireAccepted(tenant, 'issue');
  return tenant.pki!;
}
