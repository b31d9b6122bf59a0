import type { Observation } from '../engine/observe/observation.ts';
import type { Step } from '../engine/step.ts';
import { isGraceOver, nextPhase, renewOrderOf } from '../features/2-records/certificates/ca.ts';
import { certificatesOf } from '../features/2-records/certificates/observe.ts';
import { wantedMembers } from '../model/members.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import type { Rule } from './rule.ts';

/** Whether this step restarts its member's etcd, which makes the member briefly unavailable. */
export function restartsEtcd(step: Step, tenant: TenantRecord, observation: Observation): boolean {
  if (['swap-binary', 'apply-quota', 'try-authority', 'end-connections'].includes(step.kind)) return true;
  if (step.kind !== 'renew-certificates') return false;
  // A member can change its own certificates while it runs, but the CAs that it trusts only by a restart. If its state is
  // unknown, a restart is assumed.
  return !['as-ordered', 'to-renew'].includes(certificatesOf(step.member, tenant, observation, step.order));
}

/**
 * S10: a CA is trusted before it is used, and until it is no longer used. No CA signs before every member trusts it,
 * and none is removed while a member has a certificate from it. Clients keep their certificates until these expire,
 * unless an operator decides otherwise. Members switch only when no connected client refuses the next CA (`nextPhase`).
 */
export const trustBeforeUse: Rule = ({ step, tenant, observation, now }) => {
  // `rollover` is the CA rotation in progress, and `order` says which CAs members must trust and use in its present
  // phase.
  const rollover = tenant.pki?.rollover;
  const order = renewOrderOf(rollover);
  switch (step.kind) {
    case 'make-authority':
      return rollover?.phase === 'wanted' ? undefined : 'no CA rotation has been requested';
    case 'renew-certificates':
      return JSON.stringify(step.order) === JSON.stringify(order)
        ? undefined
        : `${step.member} would get certificates of a phase other than ${rollover?.phase ?? 'none'}`;
    // Tests whether a member's clients accept the next CA, once their grace period for renewing certificates is over.
    case 'try-authority':
      return rollover?.phase === 'grace' && isGraceOver(tenant, now) && step.order.issuer === rollover.next
        ? undefined
        : `clients of ${step.member} must not be tested with another CA now`;
    case 'advance-authority': {
      if (order === undefined || nextPhase(tenant, now) !== step.to) {
        return `the rotation is at ${rollover?.phase ?? 'its end'} and cannot advance to ${step.to} now`;
      }
      const notReady = wantedMembers(tenant).filter(
        ({ name }) => certificatesOf(name, tenant, observation, order) !== 'as-ordered',
      );
      return notReady.length > 0
        ? `${notReady.map(({ name }) => name).join(', ')} does not yet have and trust the certificates that every member needs before ${step.to}`
        : undefined;
    }
    default:
      return undefined;
  }
};
