// The work on certificates in the sweep, the periodic health check: it brings the revocation list to running members, and
// refreshes the summary from which expiry warnings are derived. The API uses the latter too.

import { certificatesIn } from '../../../../contracts/api/pki/bundle.ts';
import type { Log } from '../../../../contracts/lib/log.ts';
import { isSameValue } from '../../../../contracts/lib/same-value.ts';
import { dispatch } from '../../../engine/dispatch.ts';
import { statusOf } from '../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../engine/observe/observation.ts';
import type { Clock, Ids } from '../../../engine/ports/clock.ts';
import type { Dispatcher } from '../../../engine/ports/dispatcher.ts';
import type { NannyClient } from '../../../engine/ports/nanny.ts';
import type { CertificateIssuer } from '../../../engine/ports/pki.ts';
import type { TenantStore } from '../../../engine/ports/tenant-store.ts';
import { updateTenant } from '../../../engine/update-tenant.ts';
import { membersIn } from '../../../model/members.ts';
import { controlPlane } from '../../../model/operation.ts';
import type { ClientRecord } from '../../../model/record/certificates.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { type Dismissed, expiriesOf } from './expiry.ts';
import { revocationEnforcementOf } from './observe.ts';
import { withoutRevokedClients } from './old-clients.ts';
import { revocationListOf } from './revoked.ts';

export interface RevokedDeps {
  readonly store: Pick<TenantStore, 'appendEvent'>;
  readonly nannies: Pick<NannyClient, 'revoke'>;
  readonly dispatcher: Pick<Dispatcher, 'enqueue'>;
  readonly clock: Pick<Clock, 'now'>;
  readonly ids: Pick<Ids, 'ulid'>;
  readonly log: Log;
}

const againSeconds = 2;
/** A member that does not answer is asked again every 2 s for this long; later only as often as the sweep comes by. */
const hurryMs = 60_000;

/**
 * Members get the revocation list together with their own certificates. Running members are updated here, regardless of
 * any other work on the tenant. This restarts nothing and does not change the cluster.
 */
export async function noteRevoked(
  deps: RevokedDeps,
  tenant: TenantRecord,
  observation: Observation,
): Promise<void> {
  const { nannies } = observation;
  const now = deps.clock.now();
  const list = revocationListOf(tenant.pki);
  if (list === undefined) return;
  const members = membersIn(tenant, 'joined', 'learner', 'voting');
  const outdated = members.filter(({ name }) => {
    const nanny = nannies[name];
    return nanny?.reachable && revocationEnforcementOf(tenant, nanny.status) === 'none';
  });
  const hasUnreachable = members.some(({ name }) => nannies[name]?.reachable !== true);
  const isRecentRevocation = now.getTime() - Date.parse(tenant.pki!.revoked!.since) < hurryMs;
  const fence = tenant.lease?.fence ?? tenant.fence;
  const updated = await Promise.all(
    outdated.map(async ({ name, ip }) => {
      try {
        await deps.nannies.revoke({ tenant, ip }, fence, { ...list, endConnections: false });
        return [name];
      } catch (error) {
        const { tenantId } = tenant;
        deps.log.warn(`${name} does not refuse the revoked certificates yet`, { tenantId, error });
        return [];
      }
    }),
  );
  const names = updated.flat();
  // A member also gets the list when entries have only expired. The number is then the same, and no event is written.
  const hasAdded = outdated.some(
    ({ name }) => (statusOf(name, tenant, observation)?.certificates?.withdrawn?.number ?? 0) < list.number,
  );
  if (names.length > 0 && hasAdded) {
    await deps.store.appendEvent({
      eventId: deps.ids.ulid(),
      tenantId: tenant.tenantId,
      at: deps.clock.now().toISOString(),
      kind: 'done',
      requestedBy: controlPlane,
      message: `New connections with a revoked certificate are refused by ${names.join(', ')}.`,
    });
  }
  if (names.length < outdated.length || (hasUnreachable && isRecentRevocation))
    await dispatch(deps, tenant, now, { kind: 'wanted', controller: 'sweep', seconds: againSeconds });
}

export interface ClientsDeps {
  readonly store: Pick<TenantStore, 'get' | 'save' | 'appendEvent' | 'listClients'>;
  readonly pki: Pick<CertificateIssuer, 'fingerprint'>;
  readonly clock: Clock;
}

/** The unexpired client certificates of the CAs that the tenant trusts. */
export async function clientsOf({ store, pki: x509 }: ClientsDeps, tenant: TenantRecord) {
  const { pki } = tenant;
  if (pki === undefined) return [];
  // In the last phase of a rotation the old CA has left the bundle, but members trust it until they have restarted.
  const retiring = pki.rollover && 'old' in pki.rollover ? [pki.rollover.old] : [];
  const trusted = [...certificatesIn(pki.caBundle).map((ca) => x509.fingerprint(ca)), ...retiring];
  // Older entries do not name their issuer. Outside a rotation, they count if they are not older than the current CA.
  const isTrusted = ({ issuer, issuedAt }: ClientRecord): boolean =>
    issuer === undefined ? retiring.length > 0 || issuedAt >= pki.validFrom : trusted.includes(issuer);
  const all = await store.listClients(tenant.tenantId);
  return all.filter((client) => client.id === tenant.id && isTrusted(client));
}

const attempts = 10;

/**
 * Summarizes the client records in the tenant's record, for its warnings and for a rotation. If another summary is saved meanwhile, it is unknown which of
 * the two has read the newer records, so they are read again.
 * @param isNeeded is asked before each attempt
 * @returns the record as it is afterwards
 */
export async function refreshExpiries(
  deps: ClientsDeps,
  tenantId: string,
  dismissed: Dismissed = [],
  isNeeded: (tenant: TenantRecord) => boolean = () => true,
): Promise<TenantRecord | undefined> {
  let known = await deps.store.get(tenantId);
  for (let attempt = 0; known !== undefined && isNeeded(known) && attempt < attempts; attempt++) {
    const read = known;
    const [clients, now] = [await clientsOf(deps, read), deps.clock.now()];
    const expiries = expiriesOf(read, clients, dismissed, now);
    // A certificate that was counted since the read may be missing from `clients`.
    const recounted = ({ pki }: TenantRecord) =>
      pki && isSameValue(pki.clients, read.pki?.clients) && { pki: withoutRevokedClients(pki, clients, now) };
    const { tenant, saved } = await updateTenant(deps, read, (stored) =>
      stored.id === read.id && isSameValue(stored.expiries, read.expiries)
        ? { ...stored, ...recounted(stored), expiries }
        : undefined,
    );
    if (saved) return tenant;
    known = tenant;
  }
  return known;
}
