// The rules for rotating a tenant's CA: which CA signs and which are trusted in each phase, and when the next phase
// begins. The record keeps the rotation in `pki.rollover`. Its phases are described in model/record/certificates.ts:
//
// wanted → trust (members trust both CAs) → grace (clients move to the next CA) → leaves (members get certificates from
// the next CA) → retire (members drop the old CA)

import { certificatesIn } from '../../../../contracts/api/pki/bundle.ts';
import { exponentialMs } from '../../../../contracts/lib/exponential.ts';
import { dayMs, hourMs } from '../../../../contracts/lib/time-units.ts';
import type { RenewOrder } from '../../../../contracts/wire/certificates.ts';
import { membersIn } from '../../../model/members.ts';
import type { NextPhase, Pki, Rollover } from '../../../model/record/certificates.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

const longestClientMs = 365 * dayMs;

export const bundleOf = (certificates: readonly string[]): string =>
  certificates.map((certificate) => `${certificate.trimEnd()}\n`).join('');

/** The CA that signs members' certificates: the first of the bundle. */
export const membersAuthority = (pki: Pki): { certificate: string; caKey: string } => ({
  certificate: certificatesIn(pki.caBundle)[0]!,
  caKey: pki.caKey,
});

/** The CA that signs clients' certificates: the next CA as soon as every member trusts it. */
export const clientsAuthority = (pki: Pki): { certificate: string; caKey: string } =>
  pki.rollover?.phase === 'grace' ? pki.rollover.authority : membersAuthority(pki);

/** Whether an emergency rotation is going to retire every CA that can sign a client certificate now. */
export const replacesAll = (rollover: Rollover | undefined): boolean =>
  rollover?.immediately === true && (rollover.again === true || ['wanted', 'trust'].includes(rollover.phase));

/** Whether a record that was restored to an earlier time still trusts a CA that a later version of it has retired. */
export function trustsRetired({ caBundle, rollover, validFrom }: Pki, later: Pki | undefined): boolean {
  if (later === undefined) return false;
  const trusted = certificatesIn(caBundle);
  // A CA that the outdated record has created since is unknown to the later version, but not retired.
  const createdSince = [
    rollover && 'authority' in rollover ? rollover.authority.certificate : undefined,
    validFrom > later.validFrom ? trusted[0] : undefined,
  ];
  return trusted.some((ca) => !createdSince.includes(ca) && !certificatesIn(later.caBundle).includes(ca));
}

export function isPastTwoThirds({ pki }: TenantRecord, now: Date): boolean {
  if (pki === undefined) return false;
  const [from, until] = [Date.parse(pki.validFrom), Date.parse(pki.validUntil)];
  return now.getTime() >= from + ((until - from) * 2) / 3;
}

/** When the last client certificate issued by the current CA expires. */
export function clientsEnd(tenant: TenantRecord, now: Date): Date {
  if (tenant.pki?.clientsUntil !== undefined) return new Date(tenant.pki.clientsUntil);
  return new Date(Math.min(now.getTime() + longestClientMs, Date.parse(tenant.pki!.validUntil)));
}

/** False only if the record shows that no certificate exists with which a client could connect. */
export function mayHaveClients(tenant: TenantRecord, now: Date): boolean {
  const { pki, spec } = tenant;
  if (pki === undefined || pki.rollover !== undefined || spec.clientCas.length > 0) return true;
  return clientsEnd(tenant, now) > now || new Date(pki.unlistedUntil ?? 0) > now;
}

/** Notes that the list of client certificates may lack some of those that were issued until now. */
export function withUnlisted(pki: Pki, now: Date): Pki {
  const unlistedUntil = new Date(now.getTime() + longestClientMs).toISOString();
  const { rollover } = pki;
  if (rollover?.phase !== 'grace') return { ...pki, unlistedUntil };
  return {
    ...pki,
    unlistedUntil,
    rollover: { ...rollover, authority: { ...rollover.authority, unlistedUntil } },
  };
}

/**
 * How long before the old CA expires the members switch at the latest. A member's certificate lasts 30 days, but no
 * longer than its CA, and is renewed ten days before it expires.
 */
const lastChangeMs = 30 * dayMs;

/**
 * After this time the rotation no longer waits for clients. Those that trust only the old CA fail anyway when it
 * expires.
 */
export const lastChange = (tenant: TenantRecord): Date =>
  new Date(Date.parse(tenant.pki!.validUntil) - lastChangeMs);

/** Whether all client certificates of the old CA have expired, and the pause after the last refusal is over. */
export function isGraceOver(tenant: TenantRecord, now: Date): boolean {
  const rollover = tenant.pki?.rollover;
  if (rollover?.phase !== 'grace') return false;
  if (rollover.immediately) return true;
  if (now < new Date(rollover.until)) return false;
  return (
    rollover.refusal === undefined || now >= new Date(rollover.refusal.next) || now >= lastChange(tenant)
  );
}

/** Voters whose clients have not been tested with the next CA yet. */
export function untried(tenant: TenantRecord, now: Date): string[] {
  const rollover = tenant.pki?.rollover;
  if (rollover?.phase !== 'grace' || rollover.immediately || now >= lastChange(tenant)) return [];
  return membersIn(tenant, 'voting')
    .map(({ name }) => name)
    .filter((name) => !rollover.tried?.includes(name));
}

const longestPauseMs = dayMs;

/**
 * Notes the result of a trial, in which one member presents a certificate of the next CA to its clients. After a refusal
 * every member is tried again, after a pause that doubles from one hour to a day, because each trial restarts etcd.
 * @param refused the addresses of the clients that rejected the certificate
 */
export function withTrial(
  tenant: TenantRecord,
  member: string,
  refused: readonly string[],
  now: Date,
): TenantRecord | undefined {
  const rollover = tenant.pki?.rollover;
  if (tenant.pki === undefined || rollover?.phase !== 'grace') return undefined;
  const { tried = [], ...rest } = rollover;
  if (refused.length === 0) {
    return {
      ...tenant,
      pki: { ...tenant.pki, rollover: { ...rest, tried: [...new Set([...tried, member])] } },
    };
  }
  const times = (rollover.refusal?.times ?? 0) + 1;
  const pauseMs = exponentialMs(times - 1, { firstMs: hourMs, maxMs: longestPauseMs });
  const next = new Date(now.getTime() + pauseMs).toISOString();
  const refusal = { at: now.toISOString(), next, times, addresses: [...refused] };
  return { ...tenant, pki: { ...tenant.pki, rollover: { ...rest, refusal } } };
}

/** The issuer and the trusted CAs that every member needs in this phase. */
export function renewOrderOf(rollover: Rollover | undefined): RenewOrder | undefined {
  switch (rollover?.phase) {
    case undefined:
    case 'wanted':
      return undefined;
    case 'trust':
    case 'grace':
      return { issuer: rollover.old, trusted: [rollover.old, rollover.next] };
    case 'leaves':
      return { issuer: rollover.next, trusted: [rollover.old, rollover.next] };
    case 'retire':
      return { issuer: rollover.next, trusted: [rollover.next] };
  }
}

export const isSameSet = (a: readonly string[], b: readonly string[]): boolean =>
  a.length === b.length && a.every((entry) => b.includes(entry));

/** The phase that follows once every member has the certificates and the trust that `renewOrderOf` names. */
export function nextPhase(tenant: TenantRecord, now: Date): NextPhase | undefined {
  const rollover = tenant.pki?.rollover;
  switch (rollover?.phase) {
    case 'trust':
      return rollover.immediately || clientsEnd(tenant, now) <= now ? 'leaves' : 'grace';
    case 'grace':
      return isGraceOver(tenant, now) && untried(tenant, now).length === 0 ? 'leaves' : undefined;
    case 'leaves':
      return 'retire';
    case 'retire':
      return 'done';
    default:
      return undefined;
  }
}

/** The record's PKI in phase `to`; undefined if the rotation cannot enter that phase (any more). */
export function advanced(tenant: TenantRecord, to: NextPhase, now: Date): Pki | undefined {
  const { pki } = tenant;
  const rollover = pki?.rollover;
  if (pki === undefined || rollover === undefined || nextPhase(tenant, now) !== to) return undefined;
  const since = now.toISOString();
  switch (rollover.phase) {
    case 'wanted':
      return undefined;
    case 'trust':
    case 'grace': {
      const { reason, immediately, again, oldList, old, next, authority } = rollover;
      const common = {
        since,
        reason,
        immediately,
        old,
        next,
        ...(again && { again }),
        ...(oldList && { oldList }),
      };
      if (to === 'grace') {
        const until = clientsEnd(tenant, now).toISOString();
        return { ...pki, rollover: { phase: 'grace', ...common, authority, until } };
      }
      // In phase `leaves`, the next CA becomes the current one, and the facts about the old CA's clients are dropped.
      const { clientsUntil: _ended, clients: _gone, unlistedUntil: _moot, ...kept } = pki;
      const { certificate, ...ofNextCa } = authority;
      const caBundle = bundleOf([certificate, membersAuthority(pki).certificate]);
      return { ...kept, ...ofNextCa, caBundle, rollover: { phase: 'leaves', ...common } };
    }
    case 'leaves': {
      const caBundle = membersAuthority(pki).certificate;
      return { ...pki, caBundle, rollover: { ...rollover, phase: 'retire', since } };
    }
    case 'retire': {
      const { rollover: _done, revoked, ...settled } = pki;
      const { reason, again, oldList } = rollover;
      return {
        ...settled,
        // A list that has not changed since the rotation began holds only certificates of the retired CA.
        ...(revoked && {
          revoked: revoked.number === oldList ? { ...revoked, certificates: {} } : revoked,
        }),
        // An emergency rotation was requested when the next CA existed already, so that CA is replaced too.
        ...(again && { rollover: { phase: 'wanted', since, reason, immediately: true } }),
      };
    }
  }
}

const maxListed = 10;

export const listed = (entries: readonly string[]): string =>
  `${entries.slice(0, maxListed).join(', ')}${entries.length > maxListed ? ` and ${entries.length - maxListed} more` : ''}`;

/**
 * A message for phase `grace`: which users still have certificates of the old CA, which clients have to be restarted,
 * and by when. A process that started before that phase may hold the old `ca.pem` for as long as it runs, whatever
 * certificate it has.
 */
export function stillToChange(tenant: TenantRecord, now: Date): string {
  const rollover = tenant.pki?.rollover;
  if (rollover?.phase !== 'grace') return '';
  const { since, until, refusal } = rollover;
  const latest = lastChange(tenant).toISOString();
  if (refusal !== undefined) {
    return (
      `Clients at ${listed(refusal.addresses)} trusted only the old CA on ${refusal.at}. ` +
      "Restart their processes with the new ca.pem. The address of a NAT or of the cell's endpoint stands for all clients behind it. " +
      `They are tested again after ${refusal.next}. Members switch certificates when no client rejects them, on ${latest} at the latest.`
    );
  }
  const users = oldClients(tenant)
    .filter((client) => new Date(client.until) > now)
    .map(({ user, until: end }) => `${user} (${end})`);
  if (new Date(until) <= now)
    return 'No client needs the old CA any more. It is removed in the next maintenance window, unless a connected client rejects the new CA.';
  const whose = users.length > 0 ? `Certificates from the old CA are still valid for ${listed(users)}. ` : '';
  return (
    `Every member trusts the new CA, which has issued all client certificates since ${since}. ${whose}` +
    `Make sure that every client has new credentials, and restart those that were started earlier, by ${until}: ` +
    'after that, the old CA is removed as soon as no connected client depends on it. ' +
    `If all have them earlier: nanny cert rotate-ca ${tenant.tenantId} --finish`
  );
}

/** Users with a client certificate from the old CA, the earliest expiry first. */
export function oldClients({ pki }: TenantRecord): { user: string; until: string }[] {
  if (pki?.rollover === undefined || !['wanted', 'trust', 'grace'].includes(pki.rollover.phase)) return [];
  return Object.entries(pki.clients ?? {})
    .map(([user, until]) => ({ user, until }))
    .sort((a, b) => a.until.localeCompare(b.until) || a.user.localeCompare(b.user));
}

/** The tenant's CA and, during a rotation, the next one. */
export function authoritiesOf({ pki }: TenantRecord): { certificate: string; caKey: string }[] {
  if (pki === undefined) return [];
  const next = pki.rollover && 'authority' in pki.rollover ? [pki.rollover.authority] : [];
  return [membersAuthority(pki), ...next];
}
