// When a tenant moves to another cell or deployment, its CA is given to the new tenant, so that clients keep their
// certificates. So is the state of its users. The old tenant packs a *transfer*, and the new one unpacks and adopts it.

import { gunzipSync, gzipSync } from 'node:zlib';
import * as z from 'zod';
import { tenantSpecSchema } from '../../../../../contracts/spec/spec.ts';
import type { ApiDeps } from '../../../../api-kit/deps.ts';
import type { CertificateAuthority } from '../../../../engine/ports/pki.ts';
import { clientRecordSchema, type Pki, pkiSchema } from '../../../../model/record/certificates.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { usersStateSchema } from '../../../../model/record/users.ts';
import { teamOf } from '../../../../model/team.ts';
import { isApplied } from '../../../1-cluster/users/state.ts';
import { authoritiesOf, clientsAuthority, withUnlisted } from '../ca.ts';
import { withRevokedOf } from '../revoked.ts';
import { withClient } from './credentials.ts';

const transferSchema = z.object({
  pki: pkiSchema,
  authorities: z.array(z.object({ certificate: z.string(), key: z.string() })).min(1),
  clients: z.array(clientRecordSchema),
  /** The old tenant's team, and the client CAs that this team has chosen. */
  team: z.object({ name: z.string(), prefix: z.string(), clientCas: z.array(z.string()) }).optional(),
  /** Who may use the old tenant's data, at this generation of its spec. Absent in a transfer from release 0.8. */
  access: z
    .object({
      generation: z.int(),
      spec: tenantSpecSchema.pick({ auth: true, users: true }),
      users: usersStateSchema.optional(),
      /** A request for its users has not ended yet. */
      isChanging: z.boolean(),
    })
    .optional(),
});

export type Transfer = z.infer<typeof transferSchema>;

/** A packed transfer has to fit into one request, together with a spec. */
const mostCharacters = 48_000;

/** The CA with its private key, the revocation list, the valid client certificates and the users, as one opaque text. */
export async function packTransfer(
  { keyVault, store, clock, teams }: ApiDeps,
  tenant: TenantRecord,
): Promise<string> {
  const { tenantId } = tenant;
  const now = clock.now();
  const authorities = await Promise.all(
    authoritiesOf(tenant).map(async ({ certificate, caKey }) => ({
      certificate,
      key: await keyVault.decrypt(tenantId, 'ca', caKey),
    })),
  );
  const all = (await store.listClients(tenantId))
    .filter(({ id, notAfter }) => id === tenant.id && new Date(notAfter) > now)
    .sort((a, b) => b.notAfter.localeCompare(a.notAfter));
  const owner = teamOf(teams, tenantId);
  const team = owner && { name: owner.name, prefix: owner.prefix, clientCas: tenant.spec.clientCas };
  const { generation, spec, users } = tenant;
  const isChanging = !isApplied(tenant) || users?.waiting !== undefined;
  const access = { generation, spec: { auth: spec.auth, users: spec.users }, users, isChanging };
  // If the text is too long, the certificates that expire first are left out, and the list is marked as incomplete.
  for (let count = all.length; ; count = Math.floor(count * 0.75)) {
    const pki = count < all.length ? withUnlisted(tenant.pki!, now) : tenant.pki!;
    const transfer: Transfer = { pki, authorities, clients: all.slice(0, count), team, access };
    const text = gzipSync(JSON.stringify(transfer)).toString('base64');
    if (text.length <= mostCharacters || count === 0) return text;
  }
}

/** Undefined unless `packTransfer` has written the text. */
export function unpackTransfer(text: string): Transfer | undefined {
  try {
    const json = gunzipSync(Buffer.from(text, 'base64'), { maxOutputLength: 2 ** 22 }).toString();
    return transferSchema.parse(JSON.parse(json));
  } catch {
    return undefined;
  }
}

/** Adds the certificates that the same CA has issued or revoked elsewhere. */
export function withTransfer(tenant: TenantRecord, { pki, clients }: Transfer, now: Date): TenantRecord {
  const merged = withRevokedOf(tenant.pki!, pki, now);
  const isShortened = (pki.unlistedUntil ?? '') > (merged.unlistedUntil ?? '');
  const { caKey } = clientsAuthority(merged);
  return clients.reduce<TenantRecord>(
    (next, { user, notAfter }) => withClient(next, caKey, user, notAfter) ?? next,
    { ...tenant, pki: isShortened ? withUnlisted(merged, now) : merged },
  );
}

/** Lists the transferred client certificates as the tenant's own, so that it can revoke them and warn of their expiry. */
export async function adoptClients(
  { store }: ApiDeps,
  tenant: TenantRecord,
  { clients }: Transfer,
): Promise<void> {
  const [{ tenantId }, id] = [tenant, tenant.id];
  const own = (await store.listClients(tenantId)).filter((client) => client.id === id);
  const listed = new Set(own.map(({ serialNumber }) => serialNumber));
  const missing = clients.filter(({ serialNumber }) => !listed.has(serialNumber));
  await Promise.all(missing.map((client) => store.putClient({ ...client, tenantId, id })));
}

/** Encrypts the CA keys with this deployment's KMS key. The control plane's own certificates are issued anew. */
export async function adoptPki(
  { keyVault, pki: x509 }: ApiDeps,
  tenantId: string,
  pki: Pki,
  authorities: readonly CertificateAuthority[],
): Promise<Pki> {
  const [present, next] = await Promise.all(
    authorities.map(async (authority) => {
      const leaf = await x509.createControlPlaneLeaf(authority, tenantId);
      return {
        caKey: await keyVault.encrypt(tenantId, 'ca', authority.key),
        controlPlaneCertificate: leaf.certificate,
        controlPlaneKey: await keyVault.encrypt(tenantId, 'control-plane', leaf.key),
      };
    }),
  );
  const { rollover } = pki;
  return {
    ...pki,
    ...present,
    ...(rollover &&
      'authority' in rollover && {
        rollover: { ...rollover, authority: { ...rollover.authority, ...next } },
      }),
  };
}
