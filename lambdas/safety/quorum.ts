// Rule S1 for a cluster that has formed: no step may cost it its quorum.

import { statusOf } from '../engine/observe/nanny-status.ts';
import { hasFailedInitialCheck } from '../features/1-cluster/consistency/observe.ts';
import { describeVoters, type QuorumView, quorumView } from '../features/1-cluster/quorum/quorum-view.ts';
import { hasNospace } from '../features/1-cluster/space/observe.ts';
import { quorumOf } from '../model/members.ts';
import { disputeOf, isDisputed, isRejected, needsQuarantine } from '../model/record/consistency.ts';
import { restartsEtcd } from './ca.ts';
import type { Rule, SafetyContext } from './rule.ts';

const viewOf = ({ tenant, observation, now }: SafetyContext): QuorumView =>
  quorumView(tenant, observation, now);

export const keepQuorum: Rule = (context) => {
  const { step, tenant } = context;
  switch (step.kind) {
    case 'remove-member':
      return whyNotRemove(step.member, context);
    case 'swap-binary':
    case 'apply-quota':
    case 'renew-certificates':
    case 'try-authority':
    case 'end-connections':
      return restartsEtcd(step, tenant, context.observation)
        ? whyNotInterrupt(step.member, context)
        : undefined;
    // Taking a member out of service, or back into it, restarts its etcd.
    case 'set-service':
    case 'begin-defragment':
    case 'defragment':
      return whyNotInterrupt(step.member, context);
    // Wrong answers are worse than none, so these restarts may interrupt the quorum.
    case 'set-quarantine': {
      const wrong = step.members.find((name) =>
        step.isQuarantined ? !needsQuarantine(tenant, name) : isDisputed(tenant, name),
      );
      return (
        wrong && `the data of ${wrong} is ${step.isQuarantined ? 'not confirmed to be' : 'still'} suspect`
      );
    }
    case 'move-leadership': {
      const view = viewOf(context);
      return view.healthy.some((voter) => voter.name === step.to)
        ? undefined
        : `${step.to} is not a healthy voter of ${tenant.tenantId}: it cannot lead`;
    }
    default:
      return undefined;
  }
};

/** The member is unavailable for a while but still a voter, so the others must be a quorum. */
function whyNotInterrupt(name: string, context: SafetyContext): string | undefined {
  const view = viewOf(context);
  // A single member has no other way to be maintained. Neither have two, which take no writes anyway under NOSPACE.
  const mostExemptVoters = hasNospace(context.tenant, context.observation) ? 2 : 1;
  if (view.voters.length <= mostExemptVoters) return undefined;
  const others = view.healthy.filter((voter) => voter.name !== name).length;
  return others < view.quorum
    ? `while ${name} is away only ${others} of ${view.voters.length} voters are healthy and ${view.quorum} are needed`
    : undefined;
}

function whyNotRemove(name: string, context: SafetyContext): string | undefined {
  if (context.tenant.members[name]?.state !== 'voting') return undefined;
  const view = viewOf(context);
  const isRemovedAlready = view.vanished.some((voter) => voter.name === name);
  if (isRemovedAlready) return undefined;
  return (
    whyCopyIsNeeded(name, view, context) ?? whyRestIsNoQuorum(name, view) ?? whyAnotherLeavesFirst(name, view)
  );
}

/** While the members' data differs (a dispute), a removal must not destroy what may be the right copy. */
function whyCopyIsNeeded(
  name: string,
  view: QuorumView,
  { tenant, observation }: SafetyContext,
): string | undefined {
  if (disputeOf(tenant) === undefined) return undefined;
  const servesWithoutRejection =
    view.serving.some((voter) => voter.name === name) && !isRejected(tenant, name);
  // etcd refuses to start if any peer has other data, even if that peer is the damaged one.
  const refusesToStart = hasFailedInitialCheck(statusOf(name, tenant, observation));
  const trustedCopyRemains = view.healthy.some(
    (voter) => voter.name !== name && !isDisputed(tenant, voter.name),
  );
  return servesWithoutRejection || (refusesToStart && !trustedCopyRemains)
    ? `the data of the members differs, and ${name} may have the right copy`
    : undefined;
}

function whyRestIsNoQuorum(name: string, view: QuorumView): string | undefined {
  // Members that a client has added count too: etcd waits for their votes.
  const listedVoters = view.listed?.filter(({ isLearner }) => !isLearner).length ?? 0;
  const remaining = Math.max(view.voters.length, listedVoters) - 1;
  const healthy = view.healthy.filter((voter) => voter.name !== name).length;
  // A member whose data was rejected is not healthy, but it serves and votes until it is removed.
  const voting = view.serving.filter((voter) => voter.name !== name).length;
  if (healthy >= 1 && voting >= quorumOf(remaining)) return undefined;
  return `without ${name}, ${healthy} of ${remaining} voters would be healthy, and ${quorumOf(Math.max(remaining, 1))} are needed`;
}

function whyAnotherLeavesFirst(name: string, view: QuorumView): string | undefined {
  const isHealthy = view.healthy.some((voter) => voter.name === name);
  const notHealthy = view.voters.filter((voter) => !view.healthy.includes(voter));
  return isHealthy && notHealthy.length > 0
    ? `${name} is healthy and ${describeVoters(view, notHealthy)} is not: unhealthy members go first`
    : undefined;
}
