import { membersAre } from '../../../../../contracts/api/amounts.ts';
import { namesOf } from '../../../../model/members.ts';
import { type ConditionState, isFalse, isTrue, isUnknown } from '../../../../model/record/condition.ts';
import { disputeOf } from '../../../../model/record/consistency.ts';
import { hasNoClients } from '../../quorum/avoided.ts';
import { type ConditionInput, describeUnconfirmed, describeUnhealthy } from '../../quorum/census.ts';
import { repairNote } from '../repair-note.ts';

/**
 * The condition `AllMembersHealthy`, which names the first problem that applies. A member is unconfirmed if one source
 * reports it as gone and a second has yet to agree.
 */
export function allMembersHealthy({ tenant, observation, now, census }: ConditionInput): ConditionState {
  const { members, unhealthy, unconfirmed, missing } = census;
  const dispute = disputeOf(tenant);
  if (dispute !== undefined) return isFalse('DataDiffers', `Since ${dispute.since}: ${dispute.reason}.`);
  if (unhealthy.length > 0)
    return isFalse('MemberUnhealthy', describeUnhealthy(census) + repairNote(tenant, observation, now));
  if (unconfirmed.length > 0) return isUnknown('MembersUnconfirmed', describeUnconfirmed(census));
  if (missing > 0) {
    const present = membersAre(members.length, tenant.spec.members);
    return isFalse('MembersMissing', `${present} present and healthy; ${missing} more to be added.`);
  }
  const outOfService = members.filter(({ name }) => hasNoClients(tenant, name, observation));
  if (outOfService.length > 0)
    return isFalse('OutOfService', `Out of service, but still voting: ${namesOf(outOfService)}.`);
  const [busy] = census.inMaintenance;
  if (busy)
    return isTrue('InMaintenance', `No member has failed. ${busy.name}: ${census.seen[busy.name]!.problem}.`);
  return isTrue(
    'AllHealthy',
    members.length === 1 ? 'The member is healthy.' : `All ${members.length} members are healthy.`,
  );
}
