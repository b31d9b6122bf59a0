// Writes the history of the condition `Ready` to the tenant's timeline, from which availability reports are computed.
// The history has an entry for each change of `Ready`, and marks the periods in which the tenant was not observed.

import { oneLine } from '../../../../contracts/api/plain-text.ts';
import { freshMs } from '../../../engine/age.ts';
import { awaitsFirstCluster } from '../../../engine/phase.ts';
import { controlPlane, type TimelineEvent } from '../../../model/operation.ts';
import { type Condition, describeCondition } from '../../../model/record/condition.ts';
import { handoverOf } from '../../../model/record/handover.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { alarmDelayMs, readyOf } from './outage.ts';

type Entry = Omit<TimelineEvent, 'eventId' | 'tenantId' | 'at'>;

const seen = { kind: 'seen', requestedBy: controlPlane } as const;

/** The events that a change of the record adds to the history of `Ready`. */
export function readinessEvents(before: TenantRecord, after: TenantRecord, now: Date): Entry[] {
  const [previous, current] = [readyOf(before), readyOf(after)];
  if (current === undefined) return [];
  const hasChanged = current.status !== previous?.status || current.reason !== previous.reason;
  // A gap in the observations is reported when it ends, which is when the tenant is observed again.
  const isObserved = hasChanged || after.health?.seenAt !== before.health?.seenAt;
  const since = isObserved ? unobservedSince(before, now) : undefined;
  const message = `The tenant was not observed since ${since}, so its availability in that time is unknown.`;
  return [
    ...(since === undefined ? [] : [{ ...seen, message, unobservedSince: since }]),
    ...(hasChanged ? [entryOf(current, before, after)] : []),
  ];
}

/**
 * Repeats an unchanged `Ready` in the history if the details of its entry have changed (`isDegraded`, `overdueAt`). It
 * is also repeated at the first observation of each day, so that a report can tell a quiet period from a missing
 * history.
 */
export function confirmationOf(before: TenantRecord, after: TenantRecord): Entry | undefined {
  const dayOf = ({ health }: TenantRecord) => health?.seenAt?.slice(0, 10);
  const condition = readyOf(after);
  const isNewDay = dayOf(before) !== undefined && dayOf(before) !== dayOf(after);
  const hasChanged =
    isDegraded(before) !== isDegraded(after) || wakeOverdueAt(before) !== wakeOverdueAt(after);
  return condition && (isNewDay || hasChanged) ? entryOf(condition, before, after) : undefined;
}

const isDegraded = (tenant: TenantRecord): boolean =>
  readyOf(tenant)?.status === 'True' &&
  tenant.status.conditions.some(
    ({ type, status }) => ['AllMembersHealthy', 'MembersResponsive'].includes(type) && status === 'False',
  );

/** The time at which a wake has taken too long, and the alarm `not-writable` fires. */
function wakeOverdueAt({ operation, health }: TenantRecord): string | undefined {
  const quietUntil = operation?.kind === 'wake' ? health?.outage?.quietUntil : undefined;
  return quietUntil && new Date(Date.parse(quietUntil) + alarmDelayMs).toISOString();
}

/** When a tenant that is on record as ready was last observed, if that is too long ago to vouch for the time since. */
export function unobservedSince(tenant: TenantRecord, now: Date): string | undefined {
  const [condition, seenAt] = [readyOf(tenant), tenant.health?.seenAt];
  if (condition?.status !== 'True' || seenAt === undefined) return undefined;
  // The later of the two times.
  const since = [seenAt, condition.since].sort()[1]!;
  return now.getTime() - Date.parse(since) > freshMs ? since : undefined;
}

function entryOf(condition: Condition, before: TenantRecord, after: TenantRecord): Entry {
  const { status, reason } = condition;
  const work = handoverOf(after)?.cause ?? after.remediation?.kind ?? after.operation?.kind;
  // The planned work, if any, that explains why the tenant is not ready.
  const during = awaitsFirstCluster(before)
    ? 'create'
    : (['restore', 'hibernate', 'wake'] as const).find((kind) => kind === work);
  const overdueAt = wakeOverdueAt(after);
  return {
    ...seen,
    message: oneLine(describeCondition(condition)),
    ready: { status, reason },
    ...(during && { during }),
    ...(isDegraded(after) && { isDegraded: true }),
    ...(overdueAt && { overdueAt }),
  };
}
