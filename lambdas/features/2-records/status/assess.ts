// Turns one observation of a cluster into its status: the conditions that users see, and the phase `available` or
// `degraded`.

import type { Observation } from '../../../engine/observe/observation.ts';
import { degradedReasonOf, withConditionList, withPhaseOfHealth } from '../../../engine/phase.ts';
import { namesOf } from '../../../model/members.ts';
import type { AuthState } from '../../../model/record/backup.ts';
import type { Condition, ConditionState, ConditionType } from '../../../model/record/condition.ts';
import { datedCondition } from '../../../model/record/condition.ts';
import { disputeOf } from '../../../model/record/consistency.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { withSeenAt } from '../../1-cluster/health/changes.ts';
import { allMembersHealthy } from '../../1-cluster/health/conditions/all-members-healthy.ts';
import { clocksAgree } from '../../1-cluster/health/conditions/clocks-agree.ts';
import { clusterIdConsistent } from '../../1-cluster/health/conditions/cluster-id.ts';
import { membersKnown } from '../../1-cluster/health/conditions/members-known.ts';
import { quorumSafe } from '../../1-cluster/health/conditions/quorum-safe.ts';
import { ready } from '../../1-cluster/health/conditions/ready.ts';
import { upToDate } from '../../1-cluster/health/conditions/up-to-date.ts';
import { withOutage } from '../../1-cluster/health/outage.ts';
import { isOutOfService } from '../../1-cluster/quorum/avoided.ts';
import type { ConditionInput, OfCell } from '../../1-cluster/quorum/census.ts';
import { describeUnhealthy, takeCensus } from '../../1-cluster/quorum/census.ts';
import { clusterIdsSeen } from '../../1-cluster/quorum/cluster-ids.ts';
import type { Seen } from '../../1-cluster/quorum/member-health.ts';
import { describeEntry } from '../../1-cluster/quorum/member-list.ts';
import { membersResponsive } from '../../1-cluster/slowness/conditions.ts';
import { spaceAvailable } from '../../1-cluster/space/conditions.ts';
import { spreadOverZones } from '../../1-cluster/zones/conditions.ts';
import { withUsersSeen } from '../backup/changes.ts';
import { backupFresh, backupProven } from '../backup/conditions.ts';
import { observedUsers } from '../backup/plan/users.ts';
import { authorityCurrent } from '../certificates/conditions.ts';

export interface Health {
  /** The observed state of each member; `undefined` if one source reports it gone and a second must confirm. */
  readonly members: Readonly<Record<string, Seen | undefined>>;
  readonly conditions: Condition[];
  readonly phase: 'available' | 'degraded';
  readonly reason: string;
  readonly revision: number;
  readonly users: AuthState;
  /** When this was seen; absent when nothing is known of any member. */
  readonly seenAt?: string;
}

/** The function of each condition, in the order in which they are shown. Undefined: the tenant does not have it yet. */
const conditionFunctions: Record<ConditionType, (input: ConditionInput) => ConditionState | undefined> = {
  Ready: ready,
  AllMembersHealthy: allMembersHealthy,
  SpreadOverZones: spreadOverZones,
  UpToDate: upToDate,
  SpaceAvailable: spaceAvailable,
  QuorumSafe: quorumSafe,
  ClusterIdConsistent: clusterIdConsistent,
  MembersKnown: membersKnown,
  MembersResponsive: membersResponsive,
  ClocksAgree: clocksAgree,
  BackupFresh: backupFresh,
  BackupProven: backupProven,
  AuthorityCurrent: authorityCurrent,
};

/** Assesses a formed cluster from its nannies and ECS. */
export function assessHealth(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  cell: OfCell,
): Health {
  const census = takeCensus(tenant, observation, now);
  const input = { tenant, observation, now, cell, census };
  const conditions = Object.entries(conditionFunctions).flatMap(([type, compute]) => {
    const state = compute(input);
    return state ? datedCondition(tenant.status.conditions, type as ConditionType, state, now) : [];
  });
  const { seen, members, unconfirmed, missing } = census;
  // The first condition is `Ready`.
  const problem = whyDegraded(input, conditions[0]!);
  // A degraded tenant becomes available again only when the state of every member is confirmed.
  const staysDegraded = degradedReasonOf(tenant) !== undefined && unconfirmed.length > 0;
  return {
    members: seen,
    conditions,
    phase: problem !== undefined || missing > 0 || staysDegraded ? 'degraded' : 'available',
    reason: problem ?? namesOf(unconfirmed),
    revision: Math.max(0, ...Object.values(observation.nannies).map(revisionOf)),
    users: observedUsers(tenant, observation),
    ...(unconfirmed.length < members.length && { seenAt: (observation.at ?? now).toISOString() }),
  };
}

function whyDegraded({ tenant, observation, census }: ConditionInput, ready: Condition): string | undefined {
  const dispute = disputeOf(tenant);
  if (dispute !== undefined) return dispute.reason;
  if (census.unhealthy.length > 0) return describeUnhealthy(census);
  if (census.members.some(({ name }) => isOutOfService(tenant, name))) return tenant.slowness!.out!.reason;
  if (clusterIdsSeen(tenant, observation).size > 1) return 'members report different cluster ids';
  if (census.unknownMembers.length > 0)
    return `a client has added ${census.unknownMembers.map(describeEntry).join(' and ')}`;
  return ready.status === 'False' ? asClause(ready.message) : undefined;
}

const asClause = (sentence: string): string => sentence[0]!.toLowerCase() + sentence.slice(1, -1);

/** Records the conditions, the outage, the revision, the users and when they were seen. The phase stays. */
export function withConditions(
  tenant: TenantRecord,
  { conditions, revision, users, seenAt }: Health,
  now: Date,
): TenantRecord {
  const seen = seenAt === undefined ? tenant : withSeenAt(tenant, seenAt);
  return {
    ...withOutage(withConditionList(withUsersSeen(seen, users), conditions), now),
    highestRevision: Math.max(tenant.highestRevision, revision),
  };
}

/** Like `withConditions`, and sets the phase that follows from them. */
export function withHealth(tenant: TenantRecord, health: Health, now: Date): TenantRecord {
  const problem = health.phase === 'degraded' ? health.reason : undefined;
  return withPhaseOfHealth(withConditions(tenant, health, now), now.toISOString(), problem);
}

const revisionOf = (nanny: Observation['nannies'][string]): number =>
  nanny.reachable ? (nanny.status.self?.revision ?? 0) : 0;
