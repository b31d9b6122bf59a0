// Turns a tenant's history into the periods of its availability report. The history has an event for each change of the
// condition `Ready`. An event's `during` names the operation that the owner had requested at the time, if any.

import { detailsOf } from '../../../engine/activity-of.ts';
import { freshMs } from '../../../engine/age.ts';
import { awaitsFirstCluster } from '../../../engine/phase.ts';
import type { TimelineEvent } from '../../../model/operation.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { majorityUnreachable } from '../../1-cluster/health/conditions/ready.ts';
import { unobservedSince } from '../../1-cluster/health/history.ts';
import type { DeletedTenant } from './deleted.ts';

/**
 * A period in which a tenant had one state, in milliseconds since 1970. `degraded` is a kind of `ready`. `excluded` means
 * that the owner did not expect the tenant to serve.
 */
export interface Stretch {
  readonly state: 'ready' | 'degraded' | 'down' | 'unknown' | 'excluded';
  readonly from: number;
  readonly to: number;
  /** For an outage: the first event that found the tenant not ready. */
  readonly cause?: TimelineEvent | undefined;
}

/** A stretch lasts until the next one starts. */
type Start = Omit<Stretch, 'to'>;

/** `Ready` is confirmed daily. After two missing confirmations, the history was lost or not written. */
const confirmedWithinMs = 49 * 3_600_000;

const msOf = ({ at }: TimelineEvent): number => Date.parse(at);
export const isReadyEvent = (event: TimelineEvent): boolean => event.ready?.status === 'True';

/**
 * Divides a tenant's life, from its creation until now, into stretches without gaps or overlaps.
 * @param history oldest first
 */
export function stretchesOf(
  tenant: TenantRecord | DeletedTenant,
  history: readonly TimelineEvent[],
  now: Date,
): Stretch[] {
  const record = 'deletedAt' in tenant ? undefined : tenant;
  const endMs = 'deletedAt' in tenant ? Date.parse(tenant.deletedAt) : now.getTime();
  const changes = history.filter((event) => event.ready !== undefined);
  // The time before the first event is the creation of the tenant, or else a part of the history that is missing.
  const isNew = changes[0] ? changes[0].during === 'create' : record && awaitsFirstCluster(record);
  const starts: Start[] = [{ state: isNew ? 'excluded' : 'unknown', from: Date.parse(tenant.createdAt) }];
  let interruption: TimelineEvent[] = [];
  for (const event of changes) {
    if (!isReadyEvent(event)) {
      interruption.push(event);
      continue;
    }
    starts.push(...startsOf(interruption, true, msOf(event)), {
      state: event.isDegraded ? 'degraded' : 'ready',
      from: msOf(event),
    });
    interruption = [];
  }
  starts.push(...startsOf(interruption, false, endMs));
  // The event of a hibernation may have expired, or be older than the history.
  const asleep = record && !record.health?.outage && detailsOf(record, 'hibernated');
  if (asleep)
    starts.push({ state: 'excluded', from: Math.max(Date.parse(asleep.since), starts.at(-1)!.from) });

  // The periods in which the control plane did not observe the tenant, including one that lasts until now.
  const gaps = [
    ...history,
    { at: now.toISOString(), unobservedSince: record && unobservedSince(record, now) },
  ].flatMap((event) =>
    event.unobservedSince ? { from: Date.parse(event.unobservedSince), to: Date.parse(event.at) } : [],
  );
  return joined(
    starts
      .map((start, n) => ({ ...start, to: starts[n + 1]?.from ?? endMs }))
      .flatMap((stretch) =>
        ['ready', 'degraded'].includes(stretch.state) ? withGaps(stretch, gaps) : stretch,
      ),
  );
}

/**
 * Classifies the events between two periods of service. `Unknown` counts as part of an outage if the tenant was found not
 * ready soon afterwards. The time from an intended stop on is excluded. A hibernation or a move that was given up is no
 * such stop: it has only interrupted the service.
 * @param hasEnded whether the tenant became ready again after these events
 */
function startsOf(events: readonly TimelineEvent[], hasEnded: boolean, endMs: number): Start[] {
  const isIntendedStop = ({ ready, during }: TimelineEvent) =>
    ['Hibernated', 'Deleting'].includes(ready!.reason) ||
    (ready!.reason === 'Moved' && !hasEnded) ||
    during === 'create' ||
    during === 'wake';
  const mayHibernate = events.some(isIntendedStop) || (!hasEnded && events.at(-1)?.during === 'hibernate');
  const stop = events.find(
    (event) => isIntendedStop(event) || (mayHibernate && event.during === 'hibernate'),
  );
  const beforeStop = stop ? events.slice(0, events.indexOf(stop)) : events;
  const cause = beforeStop.find((event) => event.ready!.status === 'False');
  const starts: Start[] = [];
  if (beforeStop[0]) starts.push({ state: 'unknown', from: msOf(beforeStop[0]) });
  if (cause) starts.push({ state: 'down', from: outageStart(beforeStop, cause), cause });
  if (stop) starts.push({ state: 'excluded', from: msOf(stop) });
  // A wake that takes longer than it is allowed to counts as an outage, from `overdueAt` until the next event.
  for (const [n, event] of events.entries()) {
    if (!stop || event.overdueAt === undefined) continue;
    const from = Math.max(Date.parse(event.overdueAt), msOf(event));
    const to = events[n + 1] ? msOf(events[n + 1]!) : endMs;
    if (from < to) starts.push({ state: 'down', from, cause: event }, { state: 'excluded', from: to });
  }
  return starts;
}

/**
 * An outage includes up to `freshMs` of the unknown time before it was found. If the state is unknown from 12:00 and the
 * tenant is found not ready at 12:20, it counts as down from 12:15. But members that were unreachable until their cluster
 * was given up count as down for all that time.
 */
function outageStart(events: readonly TimelineEvent[], cause: TimelineEvent): number {
  const unreachable = ['QuorumLost', 'Starting'].includes(cause.ready!.reason)
    ? events.find(({ ready }) => [majorityUnreachable, 'MembersUnconfirmed'].includes(ready!.reason))
    : undefined;
  return Math.min(Math.max(msOf(events[0]!), msOf(cause) - freshMs), msOf(unreachable ?? cause));
}

/** Splits a stretch of service, so that the parts in which the tenant was not observed are `unknown`. */
function withGaps(stretch: Stretch, gaps: readonly Pick<Stretch, 'from' | 'to'>[]): Stretch[] {
  if (stretch.to - stretch.from > confirmedWithinMs) return [{ ...stretch, state: 'unknown' }];
  const parts: Stretch[] = [];
  let at = stretch.from;
  for (const gap of gaps) {
    const [from, to] = [Math.max(gap.from, at), Math.min(gap.to, stretch.to)];
    if (from >= to) continue;
    parts.push({ ...stretch, from: at, to: from }, { state: 'unknown', from, to });
    at = to;
  }
  return [...parts, { ...stretch, from: at }];
}

/** Drops empty stretches, and merges neighbours that have the same state. */
function joined(stretches: readonly Stretch[]): Stretch[] {
  const result: Stretch[] = [];
  for (const stretch of stretches.filter(({ from, to }) => from < to)) {
    const last = result.at(-1);
    if (last?.state === stretch.state) result[result.length - 1] = { ...last, to: stretch.to };
    else result.push(stretch);
  }
  return result;
}
