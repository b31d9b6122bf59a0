import { release } from '../../../../contracts/release.ts';
import type { NannyStatus } from '../../../../contracts/wire/admin.ts';
import { isServing, statusOf } from '../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../engine/step.ts';
import { membersIn } from '../../../model/members.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { awaitsFirstUsers, isApplied } from './state.ts';

const servingVoters = (tenant: TenantRecord, observation: Observation): NannyStatus[] =>
  membersIn(tenant, 'voting')
    .flatMap(({ name }) => statusOf(name, tenant, observation) ?? [])
    .filter(isServing);

/** The leader if it serves, so that concurrent orders meet in one nanny. */
const chooseMember = (serving: readonly NannyStatus[]): NannyStatus | undefined =>
  serving.find(({ self }) => self?.etcdId === self?.leader) ?? serving[0];

/**
 * What has to happen before a cluster gets DNS records.
 * @returns `not-serving` if it needs its users, but has no member that could apply them now
 */
export function planFirstUsers(
  tenant: TenantRecord,
  observation: Observation,
): Decision<'apply-users'> | 'not-serving' | undefined {
  if (!awaitsFirstUsers(tenant)) return undefined;
  const serving = servingVoters(tenant, observation);
  if (serving.length === 0) return 'not-serving';
  const member = chooseMember(serving);
  return member && step({ kind: 'apply-users', member: member.memberName });
}

/** The member through which the sweep has to apply or check the users, if it has to. */
export function memberForUsers(tenant: TenantRecord, observation: Observation): string | undefined {
  const member = chooseMember(servingVoters(tenant, observation));
  if (member === undefined) return undefined;
  const { applied, waiting = [] } = tenant.users ?? {};
  const { isAuthEnabled, authRevision = 1 } = member;
  const isSwitched = isAuthEnabled !== undefined && isAuthEnabled !== (tenant.spec.auth === 'on');
  // An empty cluster has the revision 1. Once the nanny can report the users, they are read even without a change.
  const isUnreported = applied !== undefined && applied.others === undefined && member.release === release;
  const hasChanged = isSwitched || authRevision > (applied?.authRevision ?? 1) || isUnreported;
  const isDue = !isApplied(tenant) || waiting.some(({ outcome }) => outcome === undefined) || hasChanged;
  return isDue ? member.memberName : undefined;
}

/** Whether operations may have to be ended, or watches closed. */
export const hasOutcomes = ({ users }: TenantRecord): boolean =>
  users?.openWatches !== undefined || (users?.waiting?.some(({ outcome }) => outcome !== undefined) ?? false);
