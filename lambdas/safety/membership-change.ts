// Rule S2 for a cluster that has formed: one membership change or restart at a time. Two changes that are safe in sequence
// can cost the quorum when they overlap. Nothing changes while etcd, ECS and the record contradict each other, which makes
// the view of the cluster ambiguous.

import type { RequestMembers } from '../engine/steps/members.ts';
import {
  describeVoters,
  type QuorumView,
  quorumView,
  votesAlready,
} from '../features/1-cluster/quorum/quorum-view.ts';
import { membersIn, namesOf, nextMembers } from '../model/members.ts';
import { disputeOf } from '../model/record/consistency.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import { restartsEtcd } from './ca.ts';
import type { Rule, SafetyContext } from './rule.ts';

const viewOf = ({ tenant, observation, now }: SafetyContext): QuorumView =>
  quorumView(tenant, observation, now);

export const oneMembershipChange: Rule = (context) => {
  const { step, tenant } = context;
  switch (step.kind) {
    case 'request-members':
      return whyNotReplaceEarly(step, context) ?? whyTooManyMembers(tenant, step.zones.length);
    case 'add-learner':
      return whyNotAdd(step.member, context);
    case 'promote':
      return whyNotPromote(step.member, context);
    case 'remove-member':
      return whyNotRemove(step.member, context);
    case 'swap-binary':
    case 'apply-quota':
    case 'renew-certificates':
    case 'try-authority':
    case 'end-connections': {
      if (!restartsEtcd(step, tenant, context.observation)) return undefined;
      const view = viewOf(context);
      if (view.ambiguous) return `the view is ambiguous: ${view.ambiguous}`;
      const isJoining = view.listed?.some((entry) => entry.isLearner);
      return whyAnotherIsAway(step.member, view) ?? (isJoining ? 'a learner is joining' : undefined);
    }
    // Takes a member out of service, or back into it, by a restart.
    case 'set-service': {
      const view = viewOf(context);
      // The restart of a member that has failed takes nothing more from the cluster.
      const hasFailed = view.unhealthy.some(({ name }) => name === step.member);
      return hasFailed ? undefined : whyAnotherIsAway(step.member, view);
    }
    case 'defragment':
      return whyAnotherIsAway(step.member, viewOf(context));
    default:
      return undefined;
  }
};

function whyAnotherIsAway(name: string, { voters, healthy }: QuorumView): string | undefined {
  const away = voters.filter((voter) => !healthy.includes(voter) && voter.name !== name);
  return away.length > 0 ? `${namesOf(away)} is not healthy: one at a time` : undefined;
}

/**
 * With `insteadOf`, a replacement is launched while the old member is still in the cluster, and that member no longer counts
 * towards the size. This is right only if it has failed.
 */
function whyNotReplaceEarly({ insteadOf }: RequestMembers, context: SafetyContext): string | undefined {
  if (insteadOf === undefined) return undefined;
  const lost = viewOf(context).unhealthy.some((voter) => voter.name === insteadOf);
  return lost ? undefined : `${insteadOf} is not known to be lost, so no new member takes its place`;
}

function whyTooManyMembers(tenant: TenantRecord, more: number): string | undefined {
  const newMembers = membersIn(tenant, 'requested', 'launching', 'joined', 'learner');
  if (newMembers.length + more > 1) {
    return `${newMembers.map((member) => member.name).join(', ') || 'more than one'} is joining: one new member at a time`;
  }
  const wanted = membersIn(tenant, 'voting').length + more;
  return wanted > tenant.spec.members + 1
    ? `this would make ${wanted} members, but the spec says ${tenant.spec.members}, plus one during a replacement`
    : undefined;
}

function whyNotAdd(name: string, context: SafetyContext): string | undefined {
  const { tenant } = context;
  const view = viewOf(context);
  if (view.ambiguous) return `the view is ambiguous: ${view.ambiguous}`;
  const member = tenant.members[name];
  if (member?.state !== 'joined') return `${name} is not a task that has joined`;
  if (nextMembers(tenant).includes(member)) return `${name} belongs to the next incarnation`;
  const other = membersIn(tenant, 'learner')[0];
  if (other) return `${other.name} is already a learner: one at a time`;
  const leaving = membersIn(tenant, 'leaving').find((each) => each.etcdId !== undefined);
  if (leaving) return `${leaving.name} is still to be removed: one change at a time`;
  if (disputeOf(tenant) !== undefined) return mayCopyDamage;
  if (view.downgradeTo) return `a downgrade to ${view.downgradeTo} is enabled: no member can join`;
  return whyNotHealthy(view);
}

function whyNotPromote(name: string, context: SafetyContext): string | undefined {
  const view = viewOf(context);
  if (view.ambiguous) return `the view is ambiguous: ${view.ambiguous}`;
  if (context.tenant.members[name]?.state !== 'learner') return `${name} is not a learner`;
  // Promoted already: only the record changes.
  if (votesAlready(context.tenant, view, name)) return undefined;
  return disputeOf(context.tenant) === undefined ? whyNotHealthy(view) : mayCopyDamage;
}

const mayCopyDamage = "the data of the members differs, and a new member copies the leader's";

function whyNotHealthy(view: QuorumView): string | undefined {
  const notHealthy = view.voters.filter((voter) => !view.healthy.includes(voter));
  return notHealthy.length > 0
    ? `${describeVoters(view, notHealthy)} is not healthy: it is removed before another member is added`
    : undefined;
}

function whyNotRemove(name: string, context: SafetyContext): string | undefined {
  const { tenant } = context;
  // Members in other states do not vote: whether etcd knows them or not, quorum does not change.
  if (tenant.members[name]?.state !== 'voting') return undefined;
  const view = viewOf(context);
  const isRemovedAlready = view.vanished.some((voter) => voter.name === name);
  if (isRemovedAlready) return undefined;
  // Unlike `ambiguous`, this ignores members that a client has added or moved, which must not keep a failed voter in place.
  if (view.unclear) return `the view is ambiguous: ${view.unclear}`;
  const isHealthyVoter = view.healthy.some((voter) => voter.name === name);
  const learner = membersIn(tenant, 'learner')[0];
  if (isHealthyVoter && learner) return `${learner.name} is joining: one change at a time`;
  const unconfirmed = view.unsure.filter((voter) => voter.name !== name);
  // A voter is `unsure` while it sees no leader, or while only one source reports that it is gone.
  if (view.unsure.some((voter) => voter.name === name)) {
    return `only one source reports that ${name} is gone`;
  }
  // If the healthy voters are only just a quorum, no voter is removed until the state of the others is known.
  return unconfirmed.length > 0 && view.healthy.length <= view.quorum
    ? `quorum has no margin while the health of these voters is unconfirmed: ${describeVoters(view, unconfirmed)}`
    : undefined;
}
