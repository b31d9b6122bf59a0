import { waitSoon } from '../../../engine/decide.ts';
import { type Decision, step } from '../../../engine/step.ts';
import type { RepairStep } from '../../../engine/step-sets.ts';
import { membersIn, namesOf } from '../../../model/members.ts';
import type { TenantRecord } from '../../../model/tenant.ts';
import { isCorrupt, isServing, statusOf } from '../../../observe/nanny-status.ts';
import type { Observation } from '../../../observe/observation.ts';
import { suspectInconsistent } from '../../backup/plan/corrupt-member.ts';
import { hasFailedInitialCheck } from '../../consistency/observe.ts';
import { type Dispute, disputeOf } from '../../consistency/state.ts';
import { verdictOf } from '../../consistency/verdict.ts';
import { healthProblemOf, isDead } from '../../quorum/health-problem.ts';
import type { QuorumView, Voter } from '../../quorum/quorum-view.ts';
import { breakTie } from './tie.ts';

/**
 * Settles a dispute: finds the members with the right data, removes all others, and then disarms the alarm. No member
 * is added meanwhile, because it would copy the leader, whose data may be the damaged one.
 *
 * @returns undefined if there is no dispute
 */
export function resolveDispute(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
): Decision<RepairStep> | undefined {
  const dispute = disputeOf(tenant);
  if (dispute === undefined) return undefined;
  if (view.unclear) return waitSoon('wait-for-clear-view', view.unclear, 5);
  const { hashes } = observation;
  if (hashes === undefined) return waitSoon('compare-hashes', 'the members are asked for their hashes', 1);
  const awaited = view.healthy.filter(({ name }) => !(name in hashes));
  if (awaited.length > 0 || new Set(Object.values(hashes).map((each) => each.compactRevision)).size > 1)
    return waitSoon('compare-hashes', `no comparable hash from ${namesOf(awaited) || 'every member'} yet`, 5);
  const trusted = verdictOf(tenant, hashes);
  if (trusted === undefined) return breakTie(tenant, observation, now, view, dispute);
  const others = view.voters.filter(({ name }) => !trusted.members.includes(name));
  return (
    noteVerdict(tenant, observation, dispute, trusted, others) ??
    suspectInconsistent(tenant, view) ??
    removeOthers(tenant, observation, now, view, others) ??
    (isCorrupt(observation)
      ? step({ kind: 'disarm' })
      : step({ kind: 'end-dispute', members: trusted.members }))
  );
}

/** A member that refuses to start has no hash. It is the damaged one only if no running member differs. */
function noteVerdict(
  tenant: TenantRecord,
  observation: Observation,
  { trusted: noted, rejected: known }: Dispute,
  trusted: NonNullable<Dispute['trusted']>,
  others: readonly Voter[],
): Decision<RepairStep> | undefined {
  const differing = others.filter(({ name }) => name in observation.hashes!);
  const refusing = others.filter(({ name }) => hasFailedInitialCheck(statusOf(name, tenant, observation)));
  const found = differing.length > 0 || known?.length ? differing : refusing;
  const rejected = [...new Set([...(known ?? []), ...found.map(({ name }) => name)])];
  const isNoted =
    rejected.length === known?.length && trusted.members.every((n) => noted?.members.includes(n));
  return isNoted ? undefined : step({ kind: 'note-verdict', trusted, rejected });
}

/** Members that do not serve go first, because the rejected ones still vote and may be needed for the quorum. */
function removeOthers(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
  others: readonly Voter[],
): Decision<RepairStep> | undefined {
  const remove = ({ name }: { name: string }, reason: string) =>
    step({ kind: 'remove-member', member: name, reason });
  const [vanished] = view.vanished;
  if (vanished) return remove(vanished, 'etcd no longer lists it');
  const [learner] = membersIn(tenant, 'learner');
  if (learner) return remove(learner, 'it may have copied damaged data');
  const silent = others.filter(({ name }) => !isServing(statusOf(name, tenant, observation)));
  for (const member of silent.length > 0 ? silent : others) {
    const found = healthProblemOf(tenant, member, observation, now);
    if (found.verdict === 'unhealthy' && isDead(found, now)) return remove(member, found.problem);
  }
  if (silent.length === 0) return undefined;
  return waitSoon(
    'wait-for-member',
    `${namesOf(silent)} cannot be compared, and is replaced unless it comes back`,
    5,
  );
}
