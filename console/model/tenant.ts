import { operationNoun } from '../../contracts/api/wording/operations.ts';
import { stepName } from '../../contracts/api/wording/steps.ts';
import type { Condition, ConditionType, MemberDocument, Operation, TenantDocument } from './types.ts';

export interface Zone {
  readonly zone: string;
  readonly members: readonly MemberDocument[];
}

/** @param known zones that had members earlier, so that a failed zone stays visible */
export function zonesOf({ members }: Pick<TenantDocument, 'members'>, known: Iterable<string> = []): Zone[] {
  const zones = new Set([...known, ...members.map(({ zone }) => zone)]);
  return [...zones]
    .sort()
    .map((zone) => ({ zone, members: members.filter((member) => member.zone === zone) }));
}

export const isUnhealthy = (tenant: TenantDocument): boolean =>
  tenant.phase === 'degraded' || tenant.activity === 'recovering' || tenant.remediation !== null;

/** Whether the member's last known state is too old to vouch for it. */
export const isUnseen = (member: MemberDocument, { conditions, seenAt }: TenantDocument): boolean =>
  conditions.some(({ type, status }) => type === 'AllMembersHealthy' && status === 'Unknown') &&
  (conditions.some(({ type, status }) => type === 'Ready' && status !== 'True') ||
    (member.seenAt ?? '') < (seenAt ?? ''));

export function memberState(member: MemberDocument, tenant?: TenantDocument): string {
  const { state, role, healthy, problem } = member;
  if (state === 'requested') return 'Requested';
  if (state === 'launching') return 'Starting';
  if (state === 'joined') return 'Joining';
  if (state === 'leaving') return 'Leaving';
  if (role === 'learner') return 'Catching up (learner)';
  if (!healthy) return problem ? `Unhealthy: ${problem}` : 'Unhealthy';
  return tenant && isUnseen(member, tenant) ? 'Unknown: healthy when last seen' : 'Healthy';
}

const titles: Readonly<Record<ConditionType, string>> = {
  Ready: 'Accepting writes',
  QuorumSafe: 'Tolerates a member failure',
  AllMembersHealthy: 'All members healthy',
  SpreadOverZones: 'Spread across zones',
  BackupFresh: 'Backups up to date',
  BackupProven: 'Backups verified',
  SpaceAvailable: 'Database space available',
  UpToDate: 'Members up to date',
  ClusterIdConsistent: 'Cluster ID consistent',
  MembersKnown: 'No unknown members',
  MembersResponsive: 'Members responsive',
  ClocksAgree: 'Clocks in sync',
  AuthorityCurrent: 'CA up to date',
};

/** In the order in which they are shown. */
const marks = ['unhealthy', 'unknown', 'healthy', 'not-applicable'] as const;

export interface TitledCondition extends Condition {
  readonly title: string;
  readonly mark: (typeof marks)[number];
}

/** These conditions are about the tenant as a whole. The others describe running members. */
const ofTenant: readonly ConditionType[] = ['Ready', 'BackupFresh', 'BackupProven', 'AuthorityCurrent'];

/** For programs, a condition that does not apply is True. It must not get a tick. */
function markOf({ type, status }: Condition, { members }: TenantDocument): TitledCondition['mark'] {
  if (status !== 'True') return status === 'False' ? 'unhealthy' : 'unknown';
  const voters = members.filter(({ role }) => role === 'voting').length;
  const needed = type === 'QuorumSafe' || type === 'SpreadOverZones' ? 2 : ofTenant.includes(type) ? 0 : 1;
  return voters < needed ? 'not-applicable' : 'healthy';
}

/** The conditions with their titles, failing conditions first. */
export const conditionsOf = (tenant: TenantDocument): TitledCondition[] =>
  tenant.conditions
    .map((condition) => ({
      ...condition,
      title: titles[condition.type] ?? condition.type,
      mark: markOf(condition, tenant),
    }))
    .sort((a, b) => marks.indexOf(a.mark) - marks.indexOf(b.mark));

const durationOf = ({ createdAt, endedAt }: Operation): number | undefined =>
  endedAt === undefined ? undefined : Date.parse(endedAt) - Date.parse(createdAt);

/** The median duration of this tenant's earlier successful operations of the same kind, if there are any. */
export function expectedMs(kind: Operation['kind'], before: readonly Operation[]): number | undefined {
  const durations = before
    .filter((operation) => operation.kind === kind && operation.state === 'succeeded')
    .flatMap((operation) => durationOf(operation) ?? [])
    .sort((a, b) => a - b);
  return durations[Math.floor(durations.length / 2)];
}

export const kindTitle = (kind: Operation['kind']): string => titleOf(operationNoun(kind));

/** `note-sick` → `Record unhealthy members`. */
export const stepTitle = (name: string): string => titleOf(stepName(name));

export const titleOf = (words: string): string => words.charAt(0).toUpperCase() + words.slice(1);
