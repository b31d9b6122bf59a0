// The entry to the safety rules. Plans propose steps, and each step is checked here before it is performed. A rule
// returns the reason for a refusal, or undefined. docs/development/safety-rules.md explains the rules by their numbers.

import { tooOldToActOn } from '../engine/age.ts';
import type { Observation } from '../engine/observe/observation.ts';
import { clusterIdsSeen } from '../features/1-cluster/quorum/cluster-ids.ts';
import { usableZones } from '../features/1-cluster/zones/open-zones.ts';
import { chooseZones, spreadExcess, spreadProblem } from '../features/1-cluster/zones/spread.ts';
import { membersIn, nextMembers, wantedMembers } from '../model/members.ts';
import { handoverOf } from '../model/record/handover.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import { currentSource, keptStays, savedBeforeDeleted } from './backup.ts';
import { trustBeforeUse } from './ca.ts';
import { keepQuorumWithoutUnknown, onlyClientChanges } from './client-changes.ts';
import { disksStay } from './disks.ts';
import { ownKeysOnly, replaceSafely } from './handover.ts';
import { oneMembershipChange } from './membership-change.ts';
import { migratedOnce, staysFenced } from './migration.ts';
import { ownResourcesOnly } from './ownership.ts';
import { keepQuorum } from './quorum.ts';
import type { Rule, RuleNumber, SafetyContext, Verdict } from './rule.ts';
import { verifiedSource } from './source.ts';
import { clearedSource, neverTakenBack } from './source-origin.ts';
import { spreadWithNewMember, spreadWithoutMember } from './spread.ts';

/**
 * Checks every step of every plan, and every order to start etcd that the join function gives a nanny. Nothing else may
 * call the ports that change membership. The rules are independent, and the first refusal is returned with its rule.
 */
export function checkStep(context: SafetyContext): Verdict {
  for (const [rule, refuses] of Object.entries(rules) as [RuleNumber, Rule][]) {
    const reason = refuses(context);
    if (reason !== undefined) return { allowed: false, rule, reason };
  }
  return { allowed: true };
}

/** S11, checked again right before the step, because a function may stall for minutes between observing and acting. */
export function checkAge(observation: Observation, now: Date): Verdict {
  const reason = tooOldToActOn(observation, now);
  return reason === undefined ? { allowed: true } : { allowed: false, rule: 'S11', reason };
}

const beingDeleted = (tenant: TenantRecord): boolean => tenant.status.phase === 'deleting';

/** S1: no step costs a running cluster its quorum, and a member's task is stopped only after it has left etcd. */
const keepVoters: Rule = (context) => {
  const { step, tenant } = context;
  // The whole cluster is being stopped, because the tenant is deleted or has moved elsewhere.
  if (beingDeleted(tenant) || tenant.departure?.state === 'stopping') return undefined;
  if (step.kind !== 'stop-tasks') return keepQuorum(context) ?? keepQuorumWithoutUnknown(context);
  // A handover, which replaces the whole cluster, stops all members on purpose. S5 says when it may.
  if (handoverOf(tenant)?.isIrreversible) return undefined;
  const stopped = membersIn(tenant, 'learner', 'voting').filter((member) =>
    step.taskArns.includes(member.taskArn),
  );
  if (stopped.length === 0) return undefined;
  return `${stopped.map((member) => member.name).join(', ')} is a member of the cluster: it has to leave etcd before its task is stopped`;
};

/** S2: at most one membership change in flight; initial members are only chosen before the cluster boots. */
const oneChangeAtATime: Rule = (context) => {
  const { step, tenant } = context;
  if (tenant.incarnation.state === 'formed')
    return oneMembershipChange(context) ?? onlyClientChanges(context);
  if (step.kind !== 'request-members') return undefined;
  if (tenant.incarnation.state === 'booting') {
    return 'initial members are only chosen before the cluster boots, and this one is booting';
  }
  const wanted = wantedMembers(tenant).length + step.zones.length;
  return wanted > tenant.spec.members
    ? `this would make ${wanted} members, but the spec says ${tenant.spec.members}`
    : undefined;
};

/**
 * S3: a cluster is bootstrapped once. After its ID is recorded (`latch-cluster`), no member is told to start as a new
 * cluster (`boot-new`). An incarnation is one generation of the tenant's cluster.
 */
const bootOnce: Rule = ({ step, tenant }) => {
  const { incarnation } = tenant;
  switch (step.kind) {
    case 'boot-new': {
      if (incarnation.state === 'formed') {
        return `incarnation ${incarnation.number} has formed as cluster ${incarnation.clusterId}; a member that starts as new would create a second cluster`;
      }
      if (incarnation.number !== step.incarnation) {
        return `incarnation ${step.incarnation} has ended; the current one is ${incarnation.number}`;
      }
      if (incarnation.state !== 'booting' || !(step.member in incarnation.initialCluster)) {
        return `${step.member} is not in an initial cluster that has been told to boot`;
      }
      return undefined;
    }
    case 'abandon-incarnation':
      return incarnation.state === 'formed'
        ? `incarnation ${incarnation.number} has formed as cluster ${incarnation.clusterId} and may hold data`
        : undefined;
    case 'latch-cluster':
      return incarnation.state === 'formed' && incarnation.clusterId !== step.clusterId
        ? `cluster ${incarnation.clusterId} is already recorded for incarnation ${incarnation.number}`
        : undefined;
    default:
      return undefined;
  }
};

/** S4: voters per zone differ by at most one; never a majority in one zone. */
const spread: Rule = (context) => {
  const { step, tenant, zones } = context;
  const formed = tenant.incarnation.state === 'formed';
  if (step.kind === 'remove-member' && formed) return spreadWithoutMember(step.member, context);
  if (step.kind !== 'request-members' && step.kind !== 'request-next') return undefined;
  const unknown = step.zones.find((zone) => !zones.includes(zone));
  if (unknown) return `${unknown} is not a zone of this cell (${zones.join(', ')})`;
  if (step.kind === 'request-members' && formed) return spreadWithNewMember(step, context);
  // What remains is the placement of a new cluster: the first one, or the successor of the current one (`request-next`).
  const existing =
    step.kind === 'request-next'
      ? [...nextMembers(tenant), ...step.adopts.flatMap((name) => tenant.members[name] ?? [])]
      : wantedMembers(tenant);
  const placed = existing.map(({ zone }) => zone);
  // A zone in which nothing starts does not count. The spread is restored when the cluster serves.
  const usable = usableZones(tenant, zones, context.now);
  const excessWith = (more: readonly string[]): number => spreadExcess(usable, [...placed, ...more]);
  const isBest = excessWith(step.zones) <= excessWith(chooseZones(usable, placed, step.zones.length));
  return isBest ? undefined : spreadProblem(zones, [...placed, ...step.zones]);
};

/**
 * S9: all members of a tenant must report the same cluster id. Deletion is still allowed, because it ends the ambiguity.
 */
const oneCluster: Rule = ({ step, tenant, observation }) => {
  // The sweep has to record the split brain, so that it pages.
  if (beingDeleted(tenant) || step.kind === 'record-health') return undefined;
  const ids = clusterIdsSeen(tenant, observation);
  if (step.kind === 'latch-cluster') ids.add(step.clusterId);
  return ids.size > 1
    ? `members report different cluster ids (${[...ids].sort().join(', ')}): split brain, no automatic action is taken`
    : undefined;
};

/** S6: a new cluster starts from the most recent source of data, and disks that may still be a source are kept. */
const mostRecentSource: Rule = (context) =>
  verifiedSource(context) ?? clearedSource(context) ?? disksStay(context) ?? neverTakenBack(context);

/** S7: nothing in the bucket is overwritten, and no member with stale data takes a backup. */
const backupsStay: Rule = (context) =>
  ownKeysOnly(context) ?? currentSource(context) ?? keptStays(context) ?? savedBeforeDeleted(context);

/** S8 reads the state of other tenants, and is checked by `checkFleet` (storm.ts). S11 is `checkAge`. */
const rules: Partial<Record<RuleNumber, Rule>> = {
  S1: keepVoters,
  S2: oneChangeAtATime,
  S3: (context) => bootOnce(context) ?? migratedOnce(context) ?? staysFenced(context),
  S4: spread,
  S5: replaceSafely,
  S6: mostRecentSource,
  S7: backupsStay,
  S9: oneCluster,
  S10: trustBeforeUse,
  S12: ownResourcesOnly,
};
