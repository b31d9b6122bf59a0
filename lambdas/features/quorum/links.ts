import type { MemberIn } from '../../model/member.ts';
import { membersIn } from '../../model/members.ts';
import type { TenantRecord } from '../../model/tenant.ts';
import { statusOf, viewOf } from '../../observe/nanny-status.ts';
import type { Observation } from '../../observe/observation.ts';

/** Whether the nanny of `from` reaches the client port of `to`. Undefined if it does not say. */
export const reaches = (
  tenant: TenantRecord,
  observation: Observation,
  from: string,
  to: MemberIn<'voting' | 'learner'>,
): boolean | undefined =>
  viewOf(statusOf(from, tenant, observation))?.members.find(({ etcdId }) => etcdId === to.etcdId)?.reachable;

/** With how many voters this one has no contact in either direction. One direction also fails for a member that is out of service. */
export const cutLinksOf = (
  tenant: TenantRecord,
  observation: Observation,
  voter: MemberIn<'voting'>,
): number =>
  membersIn(tenant, 'voting').filter(
    (other) =>
      reaches(tenant, observation, voter.name, other) === false &&
      reaches(tenant, observation, other.name, voter) === false,
  ).length;
