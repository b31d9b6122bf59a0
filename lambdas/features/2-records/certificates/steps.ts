import { withoutBackoff } from '../../../engine/backoff.ts';
import { dispatch } from '../../../engine/dispatch.ts';
import { attempt, fencingTokenOf } from '../../../engine/nanny-calls.ts';
import { askNannies } from '../../../engine/observe/ask-nannies.ts';
import type { Observation } from '../../../engine/observe/observation.ts';
import type { Clock } from '../../../engine/ports/clock.ts';
import type { Dispatcher } from '../../../engine/ports/dispatcher.ts';
import type { NannyClient } from '../../../engine/ports/nanny.ts';
import type { CertificateIssuer, KeyVault } from '../../../engine/ports/pki.ts';
import type { Step } from '../../../engine/step.ts';
import { type Handlers, notYet, type Outcome } from '../../../engine/step-handler.ts';
import { type Cell, zonesOf } from '../../../model/cell.ts';
import { withMembers } from '../../../model/members.ts';
import type { MemberIn } from '../../../model/record/member.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { restartsEtcd } from '../../../safety/ca.ts';
import { checkStep } from '../../../safety/check-step.ts';
import { membersWithOpenWatches, withWatchesClosed } from '../../1-cluster/users/watches.ts';
import { advanced, bundleOf, membersAuthority, withTrial } from './ca.ts';
import { revocationListOf } from './revoked.ts';

export interface AuthorityDeps {
  readonly cell: Cell;
  readonly clock: Clock;
  readonly nannies: Pick<NannyClient, 'status' | 'renew' | 'tryAuthority' | 'revoke' | 'drain'>;
  readonly dispatcher: Pick<Dispatcher, 'enqueue'>;
  readonly vault: Pick<KeyVault, 'encrypt'>;
  readonly pki: Pick<CertificateIssuer, 'createAuthority' | 'createControlPlaneLeaf' | 'fingerprint'>;
}

/** The steps of a CA rotation. Keys are encrypted immediately and never decrypted here. */
export function authorityHandlers(deps: AuthorityDeps) {
  return {
    async 'make-authority'(_step, { tenant: { tenantId }, now }) {
      const made = await deps.pki.createAuthority(tenantId);
      const leaf = await deps.pki.createControlPlaneLeaf(made, tenantId);
      const [caKey, controlPlaneKey] = await Promise.all([
        deps.vault.encrypt(tenantId, 'ca', made.key),
        deps.vault.encrypt(tenantId, 'control-plane', leaf.key),
      ]);
      const { certificate, validFrom, validUntil } = made;
      return {
        event: 'decided',
        message: `Created a new CA, valid until ${validUntil}. Every member has to trust it before it is used.`,
        // The first CA that is saved wins, because members that have it would not trust a second one.
        mutate: (tenant) => {
          const rollover = tenant.pki?.rollover;
          if (tenant.pki === undefined || rollover?.phase !== 'wanted') return undefined;
          const present = membersAuthority(tenant.pki).certificate;
          const { reason, immediately } = rollover;
          return withoutBackoff({
            ...tenant,
            pki: {
              ...tenant.pki,
              caBundle: bundleOf([present, certificate]),
              rollover: {
                phase: 'trust',
                since: now.toISOString(),
                reason,
                immediately,
                ...(tenant.pki.revoked && { oldList: tenant.pki.revoked.number }),
                old: deps.pki.fingerprint(present),
                next: deps.pki.fingerprint(certificate),
                authority: {
                  certificate,
                  caKey,
                  controlPlaneCertificate: leaf.certificate,
                  controlPlaneKey,
                  validFrom,
                  validUntil,
                  // No client certificate has been issued.
                  clientsUntil: now.toISOString(),
                },
              },
            },
          });
        },
      };
    },

    async 'renew-certificates'(step, { tenant, observation: before }) {
      const checked = await recheckSafety(deps, step, tenant, before);
      if (checked.hold) return checked.hold;
      const { member, observation } = checked;
      const restarts = restartsEtcd(step, tenant, observation);
      return attempt(async () => {
        await deps.nannies.renew({ tenant, ip: member.ip }, fencingTokenOf(tenant), step.order);
        const what = restarts ? ', and its etcd has reloaded the trusted CAs' : '';
        return {
          message: `${member.name} has new certificates${what}.`,
          mutate: (stored) => (restarts ? withRestart(stored, member.name, deps.clock.now()) : undefined),
        };
      });
    },

    /** Has one member present a certificate of the new CA for a few seconds, to find clients that do not trust it yet. */
    async 'try-authority'(step, { tenant, observation: before }) {
      const checked = await recheckSafety(deps, step, tenant, before);
      if (checked.hold) return checked.hold;
      const { member } = checked;
      const tried = (refused: readonly string[], message: string) => ({
        message,
        mutate: (stored: TenantRecord) => {
          const now = deps.clock.now();
          return withTrial(withRestart(stored, member.name, now) ?? stored, member.name, refused, now);
        },
      });
      return attempt(async () => {
        const target = { tenant, ip: member.ip };
        const { refused } = await deps.nannies.tryAuthority(target, fencingTokenOf(tenant), step.order);
        return tried(
          refused,
          refused.length === 0
            ? `${member.name}: every client that connected accepts the new CA.`
            : `${member.name}: clients at ${refused.join(', ')} trust only the old CA. Nothing was changed.`,
        );
      });
    },

    /** Restarts a member's etcd, because connections that are open already may have access that was taken away. */
    async 'end-connections'(step, { tenant, observation: before }) {
      const list = revocationListOf(tenant.pki);
      const checked = await recheckSafety(deps, step, tenant, before);
      if (checked.hold) return checked.hold;
      const { member } = checked;
      const [target, fence] = [{ tenant, ip: member.ip }, fencingTokenOf(tenant)];
      if (membersWithOpenWatches(tenant).includes(member.name)) {
        return attempt(async () => {
          await deps.nannies.drain(target, fence, { seconds: 1 });
          return {
            message: `${member.name} has closed its connections, and with them all watches.`,
            mutate: (stored) =>
              withRestart(withWatchesClosed(stored, tenant, member.name), member.name, deps.clock.now()),
          };
        });
      }
      if (list === undefined) return notYet('no certificate is revoked');
      return attempt(async () => {
        await deps.nannies.revoke(target, fence, { ...list, endConnections: true });
        return {
          message: `${member.name} refuses the revoked certificates and has closed its existing connections.`,
          mutate: (stored) => withRestart(stored, member.name, deps.clock.now()),
        };
      });
    },

    async 'advance-authority'({ to }, { tenant: known, now }) {
      // The backup function writes the descriptor, which the last phase waits for.
      if (to === 'retire')
        await dispatch(deps, known, now, { kind: 'wanted', controller: 'backup', seconds: 1 });
      const messages = {
        grace:
          'Client certificates are now issued by the new CA; those from the old CA work until they expire.',
        leaves: 'Members and the control plane are switching to certificates from the new CA.',
        retire: 'The old CA is no longer in use, so members will stop trusting it.',
        done: 'No member trusts the old CA any more.',
      };
      return {
        event: 'decided',
        message: messages[to],
        mutate: (tenant) => {
          const pki = advanced(tenant, to, now);
          return pki && withoutBackoff({ ...tenant, pki });
        },
      };
    },
  } satisfies Handlers;
}

/**
 * Reads the members' health again immediately before acting, as before every change (safety rule S2).
 * @returns `hold`, the outcome that postpones the step, if the step is not safe now
 */
async function recheckSafety(
  deps: AuthorityDeps,
  step: Extract<Step, { kind: 'renew-certificates' | 'try-authority' | 'end-connections' }>,
  tenant: TenantRecord,
  before: Observation,
): Promise<{ hold: Outcome } | { hold?: undefined; member: MemberIn<'voting'>; observation: Observation }> {
  const member = tenant.members[step.member];
  if (member?.state !== 'voting') return { hold: notYet(`${step.member} is not a voter`) };
  const observation = { ...before, nannies: await askNannies(deps.nannies, tenant) };
  const now = deps.clock.now();
  const zones = zonesOf(deps.cell);
  const verdict = checkStep({ step, tenant, observation, now, zones });
  return verdict.allowed ? { member, observation } : { hold: notYet(`${verdict.rule}: ${verdict.reason}`) };
}

/** Records the restart, so that the member counts as starting, not as unhealthy. */
function withRestart(stored: TenantRecord, name: string, now: Date): TenantRecord {
  const member = stored.members[name];
  if (member?.state !== 'voting' || member.made === undefined) return stored;
  return withMembers(stored, [{ ...member, made: { ...member.made, swappedAt: now.toISOString() } }]);
}
