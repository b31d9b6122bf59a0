// Finds broken network links between members, from the probes that each member's nanny (the agent beside etcd) sends to
// the others. Leadership should be with a member that reaches everyone.

import type { MemberSeen } from '../../../../contracts/wire/admin.ts';
import { statusOf, viewOf } from '../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../engine/observe/observation.ts';
import { membersIn } from '../../../model/members.ts';
import type { MemberIn } from '../../../model/record/member.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

type InCluster = MemberIn<'voting' | 'learner'>;

const seenFrom = (
  tenant: TenantRecord,
  observation: Observation,
  from: string,
  to: InCluster,
): MemberSeen | undefined =>
  viewOf(statusOf(from, tenant, observation))?.members.find(({ etcdId }) => etcdId === to.etcdId);

/** Whether the nanny of `from` reaches the client port of `to`. Undefined if it does not say. */
export const reaches = (
  tenant: TenantRecord,
  observation: Observation,
  from: string,
  to: InCluster,
): boolean | undefined => seenFrom(tenant, observation, from, to)?.reachable;

/** The members that this voter could not lead, because its link to them is cut. */
export function cutOffFrom(
  tenant: TenantRecord,
  observation: Observation,
  voter: MemberIn<'voting'>,
): InCluster[] {
  const voters = membersIn(tenant, 'voting');
  // Both directions must fail. A member that is out of service has closed its client port, so probes to it fail anyway.
  const hasNoContact = (other: InCluster): boolean =>
    reaches(tenant, observation, voter.name, other) === false &&
    reaches(tenant, observation, other.name, voter) === false;
  // A learner reports nothing until it has heard from the leader, so only the voters' probes of its peer port count. If
  // no voter reaches that port, the learner is down, and no link is to blame.
  const isOnlyOpenToOthers = (learner: InCluster): boolean =>
    seenFrom(tenant, observation, voter.name, learner)?.isPeerPortOpen === false &&
    voters.some(({ name }) => seenFrom(tenant, observation, name, learner)?.isPeerPortOpen);
  return [...voters.filter(hasNoContact), ...membersIn(tenant, 'learner').filter(isOnlyOpenToOthers)];
}

export const cutLinksOf = (
  tenant: TenantRecord,
  observation: Observation,
  voter: MemberIn<'voting'>,
): number => cutOffFrom(tenant, observation, voter).length;
