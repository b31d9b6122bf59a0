// Decides which client certificates and client CAs cause an expiry warning. The tenant's record keeps a summary of the
// certificates to watch (`expiries`). A warning ends when its certificate is replaced, revoked or dismissed.
//
// A *renewer* is a process that renews a client's certificate. The certificates that it obtains in succession form a
// *series*. A *holder* is a renewer that has reported that its client uses a certificate.

import * as z from 'zod';
import { clientTtl } from '../../../../contracts/api/pki/client-ttl.ts';
import { dayMs } from '../../../../contracts/lib/time-units.ts';
import { clientCasHash, clientCasText } from '../../../../contracts/spec/client-cas.ts';
import { isoTimeSchema } from '../../../../contracts/spec/names.ts';
import { hasActivity } from '../../../engine/activity-of.ts';
import {
  type ClientRecord,
  type Expiries,
  maxWatched,
  type Watched,
} from '../../../model/record/certificates.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { userArgument } from './client-user.ts';
import { validityOf } from './validity.ts';

const longestNoticeMs = 30 * dayMs;
/** The warning must not end at the moment at which the client is locked out. */
const afterExpiryMs = 7 * dayMs;

type Period = Pick<ClientRecord, 'issuedAt' | 'notAfter'>;

const lifetimeMs = ({ issuedAt, notAfter }: Period): number => Date.parse(notAfter) - Date.parse(issuedAt);

/** Certificates for an hour or a day belong to a person's session, unless a renewer has asked for them. */
export const isWatched = (client: Period & Pick<ClientRecord, 'series'>): boolean =>
  client.series !== undefined || lifetimeMs(client) > 1.5 * dayMs;

/** The warning begins in the last quarter of the lifetime, but at most 30 days before the expiry. */
const warnsFrom = (period: Period): number =>
  Date.parse(period.notAfter) - Math.min(lifetimeMs(period) / 4, longestNoticeMs);

const isForgotten = ({ notAfter }: Period, now: Date): boolean =>
  now.getTime() - Date.parse(notAfter) > afterExpiryMs;

export const expiringSchema = z.strictObject({
  kind: z.enum(['client-certificate', 'client-ca']),
  id: z.string().describe('For `POST …/credentials/dismiss`. For a certificate, its serial number.'),
  user: z.string().nullable().describe('null for a client CA.'),
  notAfter: isoTimeSchema,
  message: z.string(),
  renew: z.string().describe('The command that renews it.'),
});
export type Expiring = z.infer<typeof expiringSchema>;

export const clientCaId = (pem: string): string => `ca-${clientCasHash([pem]).toString(16)}`;

/** The client certificates and client CAs that need renewal, in the order of their expiry. */
export function expiringOf(tenant: TenantRecord, now: Date): Expiring[] {
  if (hasActivity(tenant, 'deleting', 'moved', 'vacating')) return [];
  const { tenantId, spec, expiries } = tenant;
  const isDue = (period: Period) => warnsFrom(period) <= now.getTime();
  const ends = ({ notAfter }: Period) =>
    `${new Date(notAfter) > now ? 'expires' : 'expired'} on ${notAfter.slice(0, 10)} at ${notAfter.slice(11, 16)} UTC`;
  const certificates = (expiries?.certificates ?? [])
    .filter((watched) => isDue(watched) && !isForgotten(watched, now))
    .map((watched): Expiring => {
      const { serialNumber: id, user, notAfter, commonName } = watched;
      const days = Math.min(Math.round(lifetimeMs(watched) / dayMs), clientTtl.maxSeconds / 86_400);
      const flags = `--user ${userArgument(user)} --ttl ${days}d${commonName === false ? ' --no-common-name' : ''}`;
      const message = `The client certificate of user "${user}" ${ends(watched)}.${whyNotRenewed(watched)}`;
      const renew =
        (watched.series ?? watched.holder)
          ? `nanny cert renew ./${user} --user ${user}`
          : `nanny cert issue ${tenantId} ${flags} --out ./${user}`;
      return { kind: 'client-certificate', id, user, notAfter, message, renew };
    });
  const { clientCas = [] } = spec;
  const cas = clientCas.flatMap((pem): Expiring[] => {
    const [id, period] = [clientCaId(pem), validityOf(pem)];
    if (period === undefined || !isDue(period) || expiries?.dismissedCas?.includes(id)) return [];
    const message = `The client CA (${clientCasText([pem])}) ${ends(period)}.`;
    const other = clientCas.length > 1 ? ' --client-ca other-ca.pem' : '';
    const renew = `nanny resize ${tenantId} --client-ca renewed-ca.pem${other}`;
    return [{ kind: 'client-ca', id, user: null, notAfter: period.notAfter, message, renew }];
  });
  return [...certificates, ...cas].sort((a, b) => a.notAfter.localeCompare(b.notAfter));
}

function whyNotRenewed({ series, holder }: Watched): string {
  if ((series ?? holder) === undefined) return '';
  return ` Its renewer${holder ? ` (${holder})` : ''} has not renewed it, or its --exec command fails.`;
}

/** Changes when certificates are revoked or a CA is retired. */
const basisOf = ({ pki }: TenantRecord): string =>
  [pki?.validFrom, pki?.rollover?.phase, pki?.revoked?.number].join(' ');

/** The daily refresh finds the certificates of other releases, and makes up for a request that failed halfway. */
export function expiriesAreDue(tenant: TenantRecord, now: Date): boolean {
  const { expiries, pki } = tenant;
  if (expiries !== undefined)
    return expiries.basis !== basisOf(tenant) || now.getTime() - Date.parse(expiries.at) > dayMs;
  return pki?.clients !== undefined || pki?.rollover?.phase === 'grace';
}

/** Certificates of one user whose periods differ by less than this share a warning. */
const alikeMs = 60_000;

/**
 * Whether the summary has to be rebuilt for a new certificate. Most certificates of a burst need no rebuild, because
 * the summary is full of earlier warnings, or has their warning already. The daily refresh brings the details up to date.
 */
export function changesExpiries(expiries: Expiries | undefined, client: ClientRecord): boolean {
  if (expiries === undefined) return true;
  const { certificates } = expiries;
  const ofUser = certificates.filter(({ user }) => user === client.user);
  if (ofUser.length === 0)
    return (
      certificates.length < maxWatched ||
      certificates.some((each) => warnsFrom(client) < warnsFrom(each) - alikeMs)
    );
  const isAlike = (other: Watched): boolean =>
    (client.series ?? other.series ?? other.holder) === undefined &&
    Math.abs(Date.parse(client.issuedAt) - Date.parse(other.issuedAt)) < alikeMs &&
    Math.abs(Date.parse(client.notAfter) - Date.parse(other.notAfter)) < alikeMs;
  return !ofUser.every(isAlike);
}

/** A dismissal that is not stored in a client record, because it is for a CA or an expired certificate. */
export type Dismissed = readonly string[];

/**
 * The summary for the tenant's record. A long-lived certificate is watched until a certificate of the same user that
 * was issued later outlasts it. One renewer's certificate does not stand in for another's, because each may stop.
 *
 * @param clients the unexpired certificates of the CAs that the tenant trusts
 */
export function expiriesOf(
  tenant: TenantRecord,
  clients: readonly ClientRecord[],
  dismissed: Dismissed,
  now: Date,
): Expiries {
  const { certificates: before = [], dismissedCas: casBefore = [] } = tenant.expiries ?? {};
  const expired = before.filter((each) => new Date(each.notAfter) <= now && !isForgotten(each, now));
  const revoked = tenant.pki?.revoked?.certificates ?? {};
  const valid = clients.filter(isWatched).map((client) => ({ ...client, holder: client.holders?.[0] }));
  const candidates = [...valid, ...expired].filter(({ serialNumber }) => !(serialNumber in revoked));
  const certificates = [...Map.groupBy(candidates, ({ user }) => user).values()]
    .flatMap(withoutRenewed)
    .filter((each) => !('dismissed' in each) && !dismissed.includes(each.serialNumber))
    .sort((a, b) => warnsFrom(a) - warnsFrom(b))
    .slice(0, maxWatched)
    .map(({ user, serialNumber, issuedAt, notAfter, commonName, series, holder }) => ({
      ...(holder && { holder }),
      ...(series && { series }),
      ...{ user, serialNumber, issuedAt, notAfter },
      ...(commonName === false && { commonName }),
    }));
  const dismissedCas = tenant.spec.clientCas
    .map(clientCaId)
    .filter((id) => [...casBefore, ...dismissed].includes(id));
  const summary = { at: now.toISOString(), basis: basisOf(tenant), certificates };
  return dismissedCas.length === 0 ? summary : { ...summary, dismissedCas };
}

/** Those of one user's certificates that no later one replaces. */
function withoutRenewed(ofUser: readonly Watched[]): Watched[] {
  const kept: Watched[] = [];
  const newestFirst = ofUser.toSorted(
    (a, b) => b.issuedAt.localeCompare(a.issuedAt) || b.notAfter.localeCompare(a.notAfter),
  );
  for (const each of newestFirst) if (!kept.some((later) => replaces(later, each))) kept.push(each);
  return kept;
}

function replaces(later: Watched, earlier: Watched): boolean {
  // The client has not loaded the later certificate yet.
  if ('pending' in later) return false;
  // A renewer still uses the earlier certificate, so the later one is another machine's renewal of its own copy.
  if (later.series && earlier.holder) return false;
  if (later.series && earlier.series) return later.series === earlier.series;
  return later.series === seriesOf(earlier) || later.notAfter >= earlier.notAfter;
}

/** Whether a copy of the certificate has been renewed already. The next renewal then begins a series of its own. */
export const isRenewed = (former: Watched, clients: readonly ClientRecord[]): boolean =>
  clients.some(
    ({ series, issuedAt, pending }) => series === seriesOf(former) && issuedAt > former.issuedAt && !pending,
  );

/** A series is named after its first certificate. */
export const seriesOf = ({ series, serialNumber }: Pick<Watched, 'series' | 'serialNumber'>): string =>
  series ?? serialNumber.slice(-8);
