import type { Decision } from '../../engine/step.ts';
import { membersIn } from '../../model/members.ts';
import type { OperationKind } from '../../model/operation.ts';
import type { TenantRecord } from '../../model/tenant.ts';
import { isAnswered, type Observation } from '../../observe/observation.ts';
import { waitsForApproval } from '../handover/approval.ts';
import { handoverOf } from '../handover/state.ts';
import { seenOf } from '../health/member-health.ts';
import { isDown, isMissingFromDns } from './metrics.ts';

/** Clients, or the tenant's owner, wait for these. */
const urgent: readonly (OperationKind | undefined)[] = ['create', 'restore', 'hibernate', 'wake'];

/**
 * Why the work on a tenant cannot continue now. The alarm `blocked` pages if that lasts for three minutes. A tenant
 * that takes no writes is left out, because its own alarm pages. One that only lacks its DNS records counts for both
 * alarms: it may have been blocked or down before, and the time until a page must not begin again.
 */
export function whyBlocked(
  tenant: TenantRecord,
  observation: Observation,
  decision: Decision,
  now: Date,
): string | undefined {
  const reason = obstacleOf(tenant, observation, decision, now);
  const pagesItself =
    reason !== undefined && isDown(tenant, observation, now) && !isMissingFromDns(tenant, observation, now);
  return pagesItself ? undefined : reason;
}

/** Why nothing will confirm the loss of the members that a sweep cannot reach: ECS cannot be read, or no repair may begin. */
export function whyUnconfirmed({ paused }: TenantRecord, observation: Observation): string | undefined {
  if (Object.values(observation.nannies).every(({ reachable }) => reachable)) return undefined;
  const isWithoutWitness = paused !== undefined && !isAnswered(observation);
  return (
    observation.unread?.tasks ??
    (isWithoutWitness ? 'no member answers, and the tenant is paused' : undefined)
  );
}

function obstacleOf(
  tenant: TenantRecord,
  observation: Observation,
  decision: Decision,
  now: Date,
): string | undefined {
  if (decision.kind === 'blocked') return decision.reason;
  if (waitsForApproval(tenant)) return `an approval is needed: nanny approve ${tenant.tenantId}`;
  const isPublished = membersIn(tenant, 'voting').some(
    (member) =>
      observation.names.includes(member.name) &&
      !tenant.dns?.changes?.[member.name] &&
      seenOf(member, observation, now)?.healthy !== false,
  );
  if (decision.kind === 'wait' && decision.name === 'paused' && !isPublished)
    return `no healthy member has a DNS record, and ${decision.reason}`;
  const [unread] = Object.values(observation.unread ?? {});
  const retried = Object.values(tenant.dns?.changes ?? {}).find(
    ({ operation, failure }) => operation && failure,
  );
  if (unread === undefined && retried !== undefined) return `Cloud Map: ${retried.failure}`;
  if (unread !== undefined || !urgent.includes(tenant.operation?.kind)) return unread;
  const { schedule, backups, work, incarnation, operation } = tenant;
  const failing = Object.values(observation.nannies).find(
    (nanny) =>
      incarnation.state === 'booting' && nanny.reachable && nanny.status.etcd.state === 'backing-off',
  );
  return (
    schedule.backoff?.reason ??
    handoverOf(tenant)?.setAside?.at(-1)?.problem ??
    (operation?.kind === 'hibernate' ? backups?.trouble?.reason : undefined) ??
    (work?.purpose === 'restore' && work.attempt > 1
      ? `${work.attempt - 1} workers have failed`
      : undefined) ??
    (failing?.reachable ? failing.status.etcd.lastExit?.reason : undefined)
  );
}
