import { nextUpAt } from '../features/1-cluster/operations/deferred.ts';
import { sizeAdviceIsDue } from '../features/1-cluster/sizing/due.ts';
import { lastOf } from '../features/2-records/backup/catalogue/last.ts';
import { isDescriptorDue } from '../features/2-records/backup/descriptor.ts';
import { nextBackupAt } from '../features/2-records/backup/plan/due.ts';
import { isSnapshotCheckDue } from '../features/2-records/backup/plan/hibernated.ts';
import { mayBackUp } from '../features/2-records/backup/plan/turn.ts';
import { alarmsAreDue } from '../features/5-oversight/monitoring/alarms.ts';
import type { ControllerName } from '../model/controller-name.ts';
import { awaitsFinalBackup } from '../model/deletion.ts';
import { isWatchDue } from '../model/record/rebuild.ts';
import { turnOf } from '../model/record/repair.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import { activityOf, controllerOf } from './activity-of.ts';
import { degradedReasonOf } from './phase.ts';

/** How often a healthy tenant is swept. Nannies and ECS report changes at once; the sweep finds what no message reports. */
export const healthyCheckMs = 120_000;
const unhealthyCheckMs = 30_000;
/** After another function has finished its work. */
const idleCheckMs = 60_000;
/** For a tenant without members. */
const restingCheckMs = 15 * 60_000;
/** A check this close to a repair's turn sends a message for the exact time. That is more than one round. */
export const nearTurnMs = 90_000;
/** A deferred operation that could not start now is tried again after this time. */
const soonMs = 30_000;
/** SQS delays a message no longer than this (SQS API reference, SendMessage, `DelaySeconds`). */
const longestDelaySeconds = 900;

/** What a sweep has found that the record does not show. */
export interface Findings {
  /** Nothing is wrong that needs an early check. */
  readonly isCalm: boolean;
  /** When a member that has just become unhealthy, or a change stream that hangs, has to be checked again. */
  readonly recheckAt?: Date | undefined;
  /** The responsible function may not know what has happened, even if a message for it is on its way. */
  readonly hasNews?: boolean;
  readonly isUrgent?: boolean;
  readonly wantsBackup?: boolean;
}

/** What has just happened to the tenant. */
export type Cause =
  /** The record or the cluster has changed. */
  | { readonly kind: 'changed'; readonly seconds?: number }
  /** There is work for a function that is not the responsible one, or not only for that one. */
  | { readonly kind: 'wanted'; readonly controller: ControllerName; readonly seconds?: number }
  /** A function has to wait, and wants to run again. */
  | { readonly kind: 'retry'; readonly controller: ControllerName; readonly seconds: number }
  /** A function is no longer responsible. */
  | { readonly kind: 'passed-on' }
  /** A function has no work left. */
  | { readonly kind: 'idle' }
  /** A function has ended an operation, or has removed the record. */
  | { readonly kind: 'ended'; readonly controller: ControllerName }
  /** The sweep has found no members to observe, or leaves them to the function that starts or stops them. */
  | { readonly kind: 'resting' | 'unobserved' }
  | ({ readonly kind: 'observed' } & Findings);

export interface Message {
  readonly controller: ControllerName;
  readonly seconds: number;
  /** It bypasses the queue of ordinary repairs. */
  readonly isUrgent: boolean;
}

export interface NextRun {
  /** When the sweep finds the tenant if every message is lost. */
  readonly checkAt: Date;
  readonly messages: readonly Message[];
  /** The record has to note that a message for this function arrives at `checkAt`. */
  readonly noted?: ControllerName;
}

/** Decides when a tenant is reconciled next, and by which functions. Pure. */
export function nextRun(tenant: TenantRecord, now: Date, cause: Cause): NextRun {
  const { controller: responsible, observed } = activityOf(tenant);
  const after = (ms: number): Date => new Date(now.getTime() + ms);
  const run = (controller: ControllerName, seconds = 0): NextRun => ({
    checkAt: after(seconds * 1000),
    messages: [messageFor(tenant, controller, seconds)],
  });
  const idle = { checkAt: after(idleCheckMs), messages: [] };
  switch (cause.kind) {
    case 'changed':
      return run(responsible, cause.seconds);
    case 'wanted':
      return run(cause.controller, cause.seconds);
    case 'retry':
      // Backups run concurrently with the responsible function.
      return cause.controller === responsible || cause.controller === 'backup'
        ? once(tenant, now, cause.controller, run(cause.controller, cause.seconds))
        : run(responsible);
    case 'passed-on':
      return responsible === 'sweep' ? idle : run(responsible);
    case 'idle':
      return idle;
    case 'ended':
      return { ...idle, messages: afterEnd(tenant, now, cause.controller) };
    case 'resting':
      return { checkAt: after(restingCheckMs), messages: upkeep(tenant, now, hasBucketWork(tenant, now)) };
    case 'unobserved': {
      const messages = upkeep(tenant, now, observed === 'no-members' && hasBucketWork(tenant, now));
      return { checkAt: now, messages: [messageFor(tenant, responsible), ...messages] };
    }
    case 'observed':
      return { checkAt: nextCheck(tenant, now, cause), messages: afterSweep(tenant, now, cause) };
  }
}

const messageFor = (tenant: TenantRecord, controller: ControllerName, seconds = 0): Message => ({
  controller,
  seconds,
  isUrgent: controller === 'remediate' && !activityOf(tenant).isRoutine,
});

/** When the message that is already queued for the function arrives. Undefined if none is on its way. */
export function pendingAt(
  { schedule }: TenantRecord,
  controller: ControllerName,
  now: Date,
): Date | undefined {
  const at = new Date(schedule.messages?.[controller] ?? now);
  return at > now ? at : undefined;
}

/**
 * Sends no message if one arrives at about that time or earlier. Otherwise every duplicate would keep circulating until
 * the operation ends.
 */
function once(tenant: TenantRecord, now: Date, controller: ControllerName, run: NextRun): NextRun {
  const pending = pendingAt(tenant, controller, now);
  return pending !== undefined && pending.getTime() <= run.checkAt.getTime() + 1_000
    ? { checkAt: pending, messages: [] }
    : { ...run, noted: controller };
}

function afterEnd(tenant: TenantRecord, now: Date, controller: ControllerName): Message[] {
  const backup = needsBackupAfter(tenant, now, controller) ? [messageFor(tenant, 'backup')] : [];
  if (controller === 'backup') return backup;
  const responsible = controllerOf(tenant);
  // An operation may leave the rest to a repair, which only the sweep can begin.
  const isLeftOver = responsible === 'sweep' && needsRepair(tenant);
  // A deletion may have waited for the end of this operation. So may a change of the users, which the sweep reports.
  const next = new Set([
    ...(isLeftOver || awaitsFinalBackup(tenant) ? [responsible] : []),
    ...(tenant.users?.waiting ? (['sweep'] as const) : []),
  ]);
  return [...backup, ...[...next].map((each) => messageFor(tenant, each))];
}

/**
 * The backup function may have more work, and updates the descriptor of a deleted tenant. A cluster without a backup or
 * with an outdated descriptor would otherwise wait some minutes for the sweep.
 */
function needsBackupAfter(tenant: TenantRecord, now: Date, controller: ControllerName): boolean {
  if (controller === 'backup' || controller === 'delete') return true;
  return (mayBackUp(tenant) && lastOf(tenant) === undefined) || isDescriptorDue(tenant, now);
}

const needsRepair = (tenant: TenantRecord): boolean =>
  degradedReasonOf(tenant) !== undefined || tenant.health?.outage !== undefined;

const hasBucketWork = (tenant: TenantRecord, now: Date): boolean =>
  isDescriptorDue(tenant, now) || isWatchDue(tenant.origin, now) || isSnapshotCheckDue(tenant, now);

/** The alarms function reads CloudWatch's metrics too, for the advice on the tenant's size. */
const upkeep = (tenant: TenantRecord, now: Date, wantsBackup: boolean): Message[] => [
  ...(wantsBackup ? [messageFor(tenant, 'backup')] : []),
  ...(alarmsAreDue(tenant, now) || sizeAdviceIsDue(tenant, now) ? [messageFor(tenant, 'alarms')] : []),
];

function nextCheck(tenant: TenantRecord, now: Date, { isCalm }: Findings): Date {
  const turnAt = Date.parse(turnOf(tenant) ?? '') || Infinity;
  const earliest = Math.min(
    now.getTime() + (isCalm ? healthyCheckMs : unhealthyCheckMs),
    Math.max(turnAt - nearTurnMs, now.getTime() + unhealthyCheckMs),
    nextBackupAt(tenant, now),
    Math.max(nextUpAt(tenant, now), now.getTime() + soonMs),
  );
  return new Date(earliest);
}

function afterSweep(tenant: TenantRecord, now: Date, findings: Findings): Message[] {
  const { recheckAt, hasNews, isUrgent = false, wantsBackup = false } = findings;
  const responsible = controllerOf(tenant);
  const messages: Message[] = [];
  if (responsible !== 'sweep' && (hasNews || pendingAt(tenant, responsible, now) === undefined)) {
    const message = messageFor(tenant, responsible);
    messages.push({ ...message, isUrgent: message.isUrgent || (responsible === 'remediate' && isUrgent) });
  }
  messages.push(...upkeep(tenant, now, wantsBackup || hasBucketWork(tenant, now)));
  const sweepIn = (ms: number): Message =>
    messageFor(tenant, 'sweep', Math.min(Math.max(Math.ceil(ms / 1000), 0), longestDelaySeconds));
  if (recheckAt !== undefined) messages.push(sweepIn(recheckAt.getTime() - now.getTime()));
  const untilTurnMs = Date.parse(turnOf(tenant) ?? '') - now.getTime();
  if (untilTurnMs <= nearTurnMs) messages.push(sweepIn(untilTurnMs));
  return messages;
}
