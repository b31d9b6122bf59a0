// Keeps clients away from members whose data may be the damaged copy (`needsQuarantine`). etcd's alarm CORRUPT does not do
// that: it only refuses requests that go through the Raft log (`applierV3Corrupt` in server/etcdserver/apply/corrupt.go).
//
// A member in quarantine has no DNS record, and its etcd runs behind the nanny's client gate. It still votes, and its nanny
// still hashes and saves its data.

import { restartLimitMs } from '../../../../../contracts/etcd/maintenance.ts';
import { waitSoon } from '../../../../engine/decide.ts';
import { isServing, statusOf } from '../../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { RepairStep } from '../../../../engine/step-sets.ts';
import { membersIn } from '../../../../model/members.ts';
import { disputeOf, isDisputed, isRejected, needsQuarantine } from '../../../../model/record/consistency.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { addRecords, removeRecords } from '../../../1-cluster/dns/plan/records.ts';
import { whyAvoided } from '../../../1-cluster/quorum/avoided.ts';
import type { QuorumView } from '../../../1-cluster/quorum/quorum-view.ts';
import { ageOf } from './slow-leader.ts';

/** An order that has had no effect is sent again after this time. Other repairs continue meanwhile. */
const retryMs = 10_000;
/** How long after a verdict a quarantine waits for the member's removal. */
const removalMs = 10_000;

const lastOrderOf = ({ consistency }: TenantRecord, name: string) => consistency?.quarantine?.[name];

/** Infinite unless the last order to the member was this one. */
function ageOfOrder(tenant: TenantRecord, name: string, isQuarantined: boolean, now: Date): number {
  const last = lastOrderOf(tenant, name);
  return ageOf(last?.isQuarantined === isQuarantined ? last.at : undefined, now);
}

/** The next step, if one is due. It never waits, so that it holds up no other repair. */
export function enforceQuarantine(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
): Decision<RepairStep> | undefined {
  const order = (isQuarantined: boolean) => {
    // A learner answers serializable reads.
    const members = membersIn(tenant, 'voting', 'learner').flatMap(({ name }) => {
      if (needsQuarantine(tenant, name) !== isQuarantined) return [];
      // A quarantine ends only when the member's data is cleared, and not when a verdict against it is revoked.
      if (!isQuarantined && isDisputed(tenant, name)) return [];
      // The survivor of a recovery reports the old incarnation until it starts the new one, and gets its order before that.
      const nanny = observation.nannies[name];
      const wasJustSent = ageOfOrder(tenant, name, isQuarantined, now) < retryMs;
      const isDue = nanny?.reachable && Boolean(nanny.status.quarantined) !== isQuarantined;
      return isDue && !wasJustSent ? name : [];
    });
    return members.length > 0 ? step({ kind: 'set-quarantine', members, isQuarantined }) : undefined;
  };
  const closing = isRemovalFirst(tenant, now, view) ? undefined : order(true);
  const inDns = observation.names.filter((name) => name in tenant.members && needsQuarantine(tenant, name));
  return closing ?? order(false) ?? removeRecords(tenant, observation, inDns);
}

/**
 * Whether the restarts would take the quorum from the clients of the trusted members. The repair then gets a few seconds to
 * remove the other members instead, which costs no quorum.
 */
function isRemovalFirst(tenant: TenantRecord, now: Date, view: QuorumView): boolean {
  const trusted = view.serving.filter(({ name }) => !needsQuarantine(tenant, name));
  const isQuorumAtStake = view.holds && trusted.length > 0 && trusted.length < view.quorum;
  return (
    isQuorumAtStake && tenant.paused === undefined && ageOf(disputeOf(tenant)?.decidedAt, now) < removalMs
  );
}

/**
 * Whether a voter is away for the restart that closes or opens its client port. The members are not compared meanwhile,
 * because those that happen to be back first could outvote the others. A rejected member no longer counts.
 */
export function isRestartingForQuarantine(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
): boolean {
  const limitMs = restartLimitMs(tenant.space?.dataBytes ?? 0);
  return membersIn(tenant, 'voting').some(({ name }) => {
    const status = statusOf(name, tenant, observation);
    if (status === undefined || isRejected(tenant, name)) return false;
    if (ageOf(lastOrderOf(tenant, name)?.since, now) >= limitMs) return false;
    return ['starting', 'ready', 'not-ready'].includes(status.etcd.state) && !isServing(status);
  });
}

/** During a pause, no other repair gives a member its DNS record back after a quarantine. */
export function returnToDns(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
): Decision<RepairStep> | undefined {
  const cleared = view.healthy.filter(
    (voter) => lastOrderOf(tenant, voter.name) && !whyAvoided(tenant, voter, observation),
  );
  return addRecords(tenant, observation, cleared) ?? awaitRestarts(tenant, observation, now);
}

export const awaitRestarts = (
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
): Decision<never> | undefined =>
  isRestartingForQuarantine(tenant, observation, now)
    ? waitSoon('wait-for-member', 'members are restarting to close or open their client ports', 2)
    : undefined;
