// Replaces a tenant's certificate authority (CA). The record calls the rotation `pki.rollover`, and its phases are:
//
//   wanted   The next CA has yet to be created.
//   trust    Every etcd restarts, so that it trusts both CAs.
//   grace    Clients move to the next CA. At the end, each member tests whether its clients accept that CA (a trial).
//   leaves   The members get certificates from the next CA.
//   retire   Every etcd restarts, so that it trusts only the next CA.
//
// In each phase, the members are brought to the state that the phase orders, one at a time and the leader last. Then the
// next phase begins. An emergency rotation (`immediately`) skips `grace`. See model/record/certificates.ts for the reasons.

import { hasActivity } from '../../../../engine/activity-of.ts';
import { waitSoon } from '../../../../engine/decide.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { PatchStep } from '../../../../engine/step-sets.ts';
import type { NextPhase } from '../../../../model/record/certificates.ts';
import { withoutPause } from '../../../../model/record/operations.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { beginOperation, endOperation, waitForWindow } from '../../../1-cluster/operations/plan.ts';
import {
  describeVoters,
  type QuorumView,
  quorumView,
  type Voter,
} from '../../../1-cluster/quorum/quorum-view.ts';
import {
  isGraceOver,
  nextPhase,
  renewOrderOf,
  stillToChange,
  untried,
} from '../../../2-records/certificates/ca.ts';
import { certificatesOf } from '../../../2-records/certificates/observe.ts';
import type { MembershipContext } from '../../membership/plan/choose.ts';
import { converge, preflight } from '../../membership/plan/converge.ts';
import { nextInTurn, prepareForWork, transferLeadership } from '../../membership/plan/out-of-service.ts';
import { waitUntilFinal } from '../../membership/plan/record-waits.ts';

/**
 * During the grace period the members need no change, so the operation ends, and the sweep starts another one afterwards.
 * If a connected client still depends on the old CA then, that operation ends too, and the sweep tries again later.
 */
export function rotateCa(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  context: MembershipContext,
): Decision<PatchStep> {
  const rollover = tenant.pki?.rollover;
  if (hasActivity(tenant, 'hibernated')) return whileHibernated(tenant, observation, now);
  if (rollover === undefined) {
    return endOperation(tenant, `Done: the CA has been replaced, and ${nowTrusted(tenant)}.`);
  }
  if (rollover.phase === 'grace' && !isGraceOver(tenant, now)) {
    return endOperation(tenant, stillToChange(tenant, now));
  }
  const view = quorumView(tenant, observation, now);
  const order = renewOrderOf(rollover);
  const votersIn = (state: ReturnType<typeof certificatesOf>): Voter[] =>
    view.voters.filter(({ name }) => order && certificatesOf(name, tenant, observation, order) === state);
  const restarting = nextInTurn(votersIn('to-restart'), view);
  const obstacle = beforeRotating(tenant, observation, now, context, view, restarting);
  if (obstacle) return obstacle;
  if (view.coming.length > 0) {
    return waitSoon('wait-for-ready', `not ready yet: ${describeVoters(view, view.coming)}`);
  }
  if (rollover.phase === 'wanted') return step({ kind: 'make-authority', reason: rollover.reason });

  const [notReporting] = votersIn('unknown');
  if (notReporting) {
    const reason = `${notReporting.name} does not report which CAs it trusts: its node image does not support CA rotation. Upgrade the tenant (nanny upgrade ${tenant.tenantId}) or replace the member, and the rotation will continue`;
    return { kind: 'blocked', reason, recheckSeconds: 300 };
  }
  const renew = ({ name }: Voter) => step({ kind: 'renew-certificates', member: name, order: order! });
  // Members that need no restart go first, because a member that drops the old CA refuses peers that still use it.
  const [renewing] = votersIn('to-renew');
  if (renewing) return renew(renewing);
  if (restarting) return prepareForWork(tenant, observation, now, view, restarting) ?? renew(restarting);

  // All members are as this phase orders.
  return (
    nextTrial(tenant, observation, view, now) ??
    advancePhase(tenant, observation, now, nextPhase(tenant, now)!)
  );
}

/** The decision that has to come before any change. An emergency rotation waits for neither a pause nor the window. */
function beforeRotating(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  context: MembershipContext,
  view: QuorumView,
  restarting: Voter | undefined,
): Decision<PatchStep> | undefined {
  const immediately = tenant.pki?.rollover?.immediately;
  if (immediately && tenant.paused !== undefined) return despitePause(tenant, observation, now, view);
  return (
    preflight(tenant, observation, now, view) ??
    (immediately ? undefined : waitForWindow(tenant, now, false)) ??
    beginOperation(tenant) ??
    converge(tenant, observation, now, { ...context, keepOutdated: true }, restarting)
  );
}

/** An emergency rotation ends only when no restore of the table can bring the old CA back. */
function advancePhase(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  to: NextPhase,
): Decision<PatchStep> {
  const rollover = tenant.pki?.rollover;
  if (to === 'done' && rollover?.immediately) {
    const waiting = waitUntilFinal(tenant, observation, now, { what: 'the new CA', since: rollover.since });
    if (waiting) return waiting;
  }
  return step({ kind: 'advance-authority', to });
}

const nowTrusted = ({ spec }: TenantRecord): string =>
  spec.clientCas.length === 0
    ? 'only the new CA is trusted'
    : 'the old one is not trusted. Certificates of your own CAs (clientCas) still work';

/** A pause must not delay a revocation. Members are only restarted in place; none is replaced or repaired. */
export function despitePause(
  paused: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
): Decision<PatchStep> | undefined {
  const tenant = withoutPause(paused);
  if (view.unhealthy.length > 0) {
    return waitSoon(
      'wait-for-members',
      `${describeVoters(view, view.unhealthy)}; automation is paused and does not repair it: nanny resume ${tenant.tenantId}`,
      30,
    );
  }
  return preflight(tenant, observation, now, view) ?? beginOperation(tenant);
}

/** No member is running that would have to trust the next CA first, so the cluster wakes up with only that CA. */
function whileHibernated(tenant: TenantRecord, observation: Observation, now: Date): Decision<PatchStep> {
  const rollover = tenant.pki?.rollover;
  const to = nextPhase(tenant, now);
  if (rollover?.phase === 'wanted') return step({ kind: 'make-authority', reason: rollover.reason });
  if (to !== undefined) return advancePhase(tenant, observation, now, to);
  return step({
    kind: 'close-operation',
    message: `Done: the cluster will wake up with a new CA, and ${nowTrusted(tenant)}.`,
  });
}

/**
 * How long a member presents a certificate from the next CA to its clients. A gRPC client that has lost its connection
 * retries after 0, 1, 2.6 and 5.2 s (`DefaultConfig` in grpc-go's `backoff`). With one member the time is shorter,
 * because clients have no other member to use.
 */
const trialSeconds = { one: 3, several: 6 };

/**
 * Lets the next untested member present a certificate from the next CA. The member keeps its DNS record, because the trial
 * needs clients that connect to it. A client that refuses the certificate uses the other members meanwhile.
 */
function nextTrial(
  tenant: TenantRecord,
  observation: Observation,
  view: QuorumView,
  now: Date,
): Decision<PatchStep> | undefined {
  const untested = view.voters.filter(({ name }) => untried(tenant, now).includes(name));
  const voter = nextInTurn(untested, view);
  const rollover = tenant.pki?.rollover;
  if (voter === undefined || rollover?.phase !== 'grace') return undefined;
  const seconds = view.voters.length > 1 ? trialSeconds.several : trialSeconds.one;
  return (
    transferLeadership(tenant, observation, view, voter) ??
    step({ kind: 'try-authority', member: voter.name, order: { issuer: rollover.next, seconds } })
  );
}
