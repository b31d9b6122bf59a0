// When a tenant is checked again ahead of its regular health check. Most changes announce themselves, through an ECS event
// or a nanny's report. These are the moments at which something changes, or a time limit ends, and nobody would say so.

import type { Observation } from '../../../../engine/observe/observation.ts';
import { membersIn } from '../../../../model/members.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { readyOf } from '../../../1-cluster/health/outage.ts';
import { blipMs } from '../../../1-cluster/quorum/blip.ts';
import { healthProblemOf } from '../../../1-cluster/quorum/health-problem.ts';
import { silenceCountsAt } from '../../../1-cluster/quorum/silence.ts';

/**
 * No message is sent for a member's deadline that is further ahead, because the sweep returns to unhealthy tenants every
 * 30 s anyway. Concurrent sweeps each send a message, and messages that live for ten minutes would pile up.
 */
export const recheckHorizonMs = 180_000;

/** For how long after its beginning a problem gets extra checks, which are `blipMs` (5 s) apart. */
const newSlownessMs = 4 * blipMs;
const newFailureMs = 3 * blipMs;

/** A tenant at the end of a health check. */
export interface Checked {
  /** The record with the observation applied. */
  readonly observed: TenantRecord;
  /** The same after the rest of the health check. */
  readonly tenant: TenantRecord;
  readonly observation: Observation;
  readonly now: Date;
}

export function earliestAfter(now: Date, times: readonly (Date | undefined)[]): Date | undefined {
  const future = times.flatMap((at) => (at !== undefined && at > now ? at.getTime() : []));
  return future.length > 0 ? new Date(Math.min(...future)) : undefined;
}

const afterBlip = (now: Date): Date => new Date(now.getTime() + blipMs);

/** The next moment at which a member that is unhealthy now counts as dead. */
function nextDeathAt(tenant: TenantRecord, observation: Observation, now: Date): Date | undefined {
  const deadlines = membersIn(tenant, 'voting').map((member) => {
    const health = healthProblemOf(tenant, member, observation, now);
    return health.verdict === 'unhealthy' ? health.deadAt : undefined;
  });
  return earliestAfter(now, deadlines);
}

/** A slow member may stand out only when its peers' probes have recovered, which no nanny reports. */
export function slownessRecheck({ tenant: { status }, now }: Checked): Date | undefined {
  const responsive = status.conditions.find(({ type }) => type === 'MembersResponsive');
  const isNewlySlow =
    responsive?.status === 'False' && now.getTime() - Date.parse(responsive.since) < newSlownessMs;
  return isNewlySlow ? afterBlip(now) : undefined;
}

/**
 * A member that has just become unhealthy is checked again 5 s later: if only this check has seen the problem, the nanny
 * does not report its end. If the problem persists, the next check comes when the member counts as dead.
 */
export function failureRecheck(checked: Checked): Date | undefined {
  // New slowness is checked every 5 s anyway.
  if (slownessRecheck(checked) !== undefined) return undefined;
  const { observed, tenant, observation, now } = checked;
  const deathAt = nextDeathAt(observed, observation, now);
  const failedAt = membersIn(tenant, 'voting').flatMap(({ seen }) =>
    seen?.unhealthySince === undefined ? [] : Date.parse(seen.unhealthySince),
  );
  if (deathAt === undefined || failedAt.length === 0) return undefined;
  const sinceLatestFailureMs = now.getTime() - Math.max(...failedAt);
  if (sinceLatestFailureMs > newFailureMs) return undefined;
  if (sinceLatestFailureMs < blipMs && afterBlip(now) < deathAt) return afterBlip(now);
  return deathAt.getTime() - now.getTime() > recheckHorizonMs ? undefined : deathAt;
}

/**
 * Nobody reports on voters that are all silent. They are checked again 5 s after that is first seen, because DescribeTasks may
 * lag behind the event of a stopping task, and then as soon as the silence counts as a loss.
 */
export function silenceRecheck({ tenant, observation, now }: Checked): Date | undefined {
  const countsAt = silenceCountsAt(tenant, observation, now);
  const ready = readyOf(tenant);
  const isNew = ready?.status === 'Unknown' && now.getTime() - Date.parse(ready.since) < blipMs;
  return countsAt && isNew ? afterBlip(now) : countsAt;
}
