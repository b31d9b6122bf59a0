import { isServing, statusOf } from '../../../engine/observe/nanny-status.ts';
import { membersIn } from '../../../model/members.ts';
import { type ConditionState, isFalse, isTrue } from '../../../model/record/condition.ts';
import { isOutOfService } from '../quorum/avoided.ts';
import type { ConditionInput } from '../quorum/census.ts';
import { diagnose } from './diagnose.ts';

export const outOfService = 'OutOfService';

/** The condition `MembersResponsive`: false while a voter is slow, or has been taken out of service for being slow. */
export function membersResponsive({ tenant, observation }: ConditionInput): ConditionState | undefined {
  const { tenantId, slowness, incarnation } = tenant;
  const voters = membersIn(tenant, 'voting');
  if (voters.some(({ name }) => isOutOfService(tenant, name)))
    return isFalse(
      outOfService,
      `${slowness!.out!.reason}. It is out of service, and clients use the other members.`,
    );
  // Without a quorum every read fails, which `Ready` reports.
  if (
    incarnation.state !== 'formed' ||
    !voters.some(({ name }) => isServing(statusOf(name, tenant, observation)))
  )
    return undefined;
  const found = diagnose(tenant, observation);
  if (found === undefined) return isTrue('NoneSlow', 'No member is slow.');
  if (found.kind !== 'overload') return isFalse('MemberSlow', `${found.description}.`);
  const advice = `If this lasts, find the heaviest clients with "nanny top ${tenantId}", or see "nanny docs slow".`;
  return isFalse(voters.length === 1 ? 'MemberSlow' : 'Overloaded', `${found.description}. ${advice}`);
}
