import type { RequestMembers } from '../engine/step.ts';
import { hasFailedInitialCheck } from '../features/consistency/observe.ts';
import { disputeOf, isDisputed, isRejected } from '../features/consistency/state.ts';
import { describeVoters, type QuorumView, quorumView, votesAlready } from '../features/quorum/quorum-view.ts';
import { hasNospace } from '../features/space/observe.ts';
import { zonesToSpreadOver } from '../features/zones/open-zones.ts';
import { removableMembers, spreadExcess, zoneCounts } from '../features/zones/spread.ts';
import { membersIn, namesOf, nextMembers, quorumOf } from '../model/members.ts';
import type { TenantRecord } from '../model/tenant.ts';
import { statusOf } from '../observe/nanny-status.ts';
import { restartsEtcd } from './ca.ts';
import type { Rule, SafetyContext } from './rule.ts';

/** S1, S2 and S4 for clusters that have formed. */

const viewOf = ({ tenant, observation, now }: SafetyContext): QuorumView =>
  quorumView(tenant, observation, now);

/** S1: the remaining healthy voters must be a quorum of the remaining membership. Unhealthy members leave first. */
export const keepQuorum: Rule = (context) => {
  const { step, tenant } = context;
  switch (step.kind) {
    case 'remove-member':
      return keepQuorumWithout(step.member, context);
    case 'swap-binary':
    case 'apply-quota':
    case 'renew-certificates':
    case 'try-authority':
    case 'end-connections':
      return restartsEtcd(step, tenant, context.observation)
        ? keepQuorumWhileAway(step.member, context)
        : undefined;
    case 'set-service':
    case 'begin-defragment':
    case 'defragment':
      return keepQuorumWhileAway(step.member, context);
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

/**
 * The member is unavailable for a while but still a voter, so the others must be a quorum. A single member is exempt, and so
 * are two that take no writes anyway.
 */
function keepQuorumWhileAway(name: string, context: SafetyContext): string | undefined {
  const view = viewOf(context);
  const exempt = hasNospace(context.tenant, context.observation) ? 2 : 1;
  const others = view.healthy.filter((voter) => voter.name !== name).length;
  return view.voters.length > exempt && others < view.quorum
    ? `while ${name} is away only ${others} of ${view.voters.length} voters are healthy and ${view.quorum} are needed`
    : undefined;
}

function keepQuorumWithout(name: string, context: SafetyContext): string | undefined {
  if (context.tenant.members[name]?.state !== 'voting') return undefined;
  const view = viewOf(context);
  if (view.vanished.some((voter) => voter.name === name)) return undefined;
  // Members that a client has added count too: etcd waits for their votes.
  const listed = view.listed?.filter(({ isLearner }) => !isLearner).length ?? 0;
  const stay = Math.max(view.voters.length, listed) - 1;
  const healthy = view.healthy.filter((voter) => voter.name !== name);
  const { tenant, observation } = context;
  const serves = view.serving.some((voter) => voter.name === name);
  const isSpare =
    !hasFailedInitialCheck(statusOf(name, tenant, observation)) ||
    healthy.some((voter) => !isDisputed(tenant, voter.name));
  if (disputeOf(tenant) !== undefined && (!isSpare || (serves && !isRejected(tenant, name))))
    return `the data of the members differs, and ${name} may have the right copy`;
  if (healthy.length < 1 || view.serving.filter((voter) => voter.name !== name).length < quorumOf(stay)) {
    return `without ${name}, ${healthy.length} of ${stay} voters would be healthy, and ${quorumOf(Math.max(stay, 1))} are needed`;
  }
  const others = view.voters.filter((voter) => voter.name !== name && !healthy.includes(voter));
  return healthy.length < view.healthy.length && others.length > 0
    ? `${name} is healthy and ${describeVoters(view, others)} is not: unhealthy members go first`
    : undefined;
}

/** S2: one membership change in flight, one learner, nothing while a voter is not healthy or the view is ambiguous. */
export const oneMembershipChange: Rule = (context) => {
  const { step, tenant } = context;
  switch (step.kind) {
    case 'request-members':
      return standsIn(step, context) ?? tooManyWanted(tenant, step.zones.length);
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
      return whoElseIsAway(step.member, view) ?? (isJoining ? 'a learner is joining' : undefined);
    }
    case 'set-service': {
      const view = viewOf(context);
      // The restart of a member that has failed takes nothing more from the cluster.
      const hasFailed = view.unhealthy.some(({ name }) => name === step.member);
      return hasFailed ? undefined : whoElseIsAway(step.member, view);
    }
    case 'defragment':
      return whoElseIsAway(step.member, viewOf(context));
    default:
      return undefined;
  }
};

function whoElseIsAway(name: string, { voters, healthy }: QuorumView): string | undefined {
  const away = voters.filter((voter) => !healthy.includes(voter) && voter.name !== name);
  return away.length > 0 ? `${namesOf(away)} is not healthy: one at a time` : undefined;
}

/** A replacement is requested before the old member is removed only if that member is lost. Otherwise it is a surge. */
function standsIn({ insteadOf }: RequestMembers, context: SafetyContext): string | undefined {
  if (insteadOf === undefined) return undefined;
  const lost = viewOf(context).unhealthy.some((voter) => voter.name === insteadOf);
  return lost ? undefined : `${insteadOf} is not known to be lost, so no new member takes its place`;
}

function tooManyWanted(tenant: TenantRecord, more: number): string | undefined {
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
  const going = membersIn(tenant, 'leaving').find((each) => each.etcdId !== undefined);
  if (going) return `${going.name} is still to be removed: one change at a time`;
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

const whyNotHealthy = (view: QuorumView): string | undefined =>
  view.healthy.length < view.voters.length
    ? `${describeVoters(
        view,
        view.voters.filter((voter) => !view.healthy.includes(voter)),
      )} is not healthy: it is removed before another member is added`
    : undefined;

function whyNotRemove(name: string, context: SafetyContext): string | undefined {
  const { tenant } = context;
  // Members in other states do not vote: whether etcd knows them or not, quorum does not change.
  if (tenant.members[name]?.state !== 'voting') return undefined;
  const view = viewOf(context);
  if (view.vanished.some((voter) => voter.name === name)) return undefined;
  if (view.unclear) return `the view is ambiguous: ${view.unclear}`;
  const isHealthyVoter = view.healthy.some((voter) => voter.name === name);
  const learner = membersIn(tenant, 'learner')[0];
  if (isHealthyVoter && learner) return `${learner.name} is joining: one change at a time`;
  const unconfirmed = view.unsure.filter((voter) => voter.name !== name);
  if (view.unsure.some((voter) => voter.name === name)) {
    return `only one source reports that ${name} is gone`;
  }
  return unconfirmed.length > 0 && view.healthy.length <= view.quorum
    ? `quorum has no margin while the health of these voters is unconfirmed: ${describeVoters(view, unconfirmed)}`
    : undefined;
}

/**
 * S4 for a formed cluster. A new member goes to the emptiest zone. In a surge it may go to any zone, provided that a
 * member can then leave without making the spread worse. A zone that has been out for longer than the tenant's hold
 * time does not count.
 */
export function spreadWithNewMember(step: RequestMembers, context: SafetyContext): string | undefined {
  const { tenant, now } = context;
  const [zone] = step.zones;
  if (zone === undefined) return undefined;
  const out = step.zoneOut;
  if (out !== undefined) {
    const held = (now.getTime() - Date.parse(out.since)) / 60_000;
    if (held < tenant.spec.zoneOutageHoldMinutes) {
      return `${out.zone} has been unavailable for ${Math.floor(held)} minutes; members move to other zones only after ${tenant.spec.zoneOutageHoldMinutes}`;
    }
  }
  const zones = spreadZones(context).filter((each) => each !== out?.zone);
  const placed = membersIn(tenant, 'voting', 'requested', 'launching', 'joined', 'learner')
    .filter((member) => member.name !== step.insteadOf)
    .map((member) => member.zone);
  if (placed.length + 1 > tenant.spec.members) {
    const after = [...placed, zone];
    const best = Math.min(...placed.map((_, index) => spreadExcess(zones, after.toSpliced(index, 1))));
    return best > spreadExcess(zones, placed)
      ? `a new member in ${zone} would make the spread over the zones worse, whichever member it replaces (${shown(zones, after)})`
      : undefined;
  }
  const counts = zoneCounts(zones, placed);
  const least = Math.min(...zones.map((each) => counts.get(each)!));
  return (counts.get(zone) ?? 0) > least
    ? `${zone} is not the emptiest zone (${shown(zones, placed)}): members per zone would differ by more than one, or one zone would hold a majority`
    : undefined;
}

/** S4: a healthy member leaves only from where the spread stays as even as it can be. */
export function spreadWithoutMember(name: string, context: SafetyContext): string | undefined {
  const { tenant } = context;
  const zones = spreadZones(context);
  const view = viewOf(context);
  if (!view.healthy.some((voter) => voter.name === name)) return undefined;
  const removable = removableMembers(zones, view.voters);
  if (removable.some((voter) => voter.name === name)) return undefined;
  const better = removable[0]!;
  return `the spread is more even if ${better.name} in ${better.zone} leaves instead of ${name} in ${tenant.members[name]!.zone}`;
}

const spreadZones = ({ tenant, observation, zones, now }: SafetyContext): readonly string[] =>
  zonesToSpreadOver(tenant, observation, zones, now);

const shown = (zones: readonly string[], placed: readonly string[]): string =>
  [...zoneCounts(zones, placed)].map(([zone, members]) => `${zone}: ${members}`).join(', ');
