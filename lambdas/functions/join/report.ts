import { reclaimShare } from '../../../contracts/api/reclaim-share.ts';
import { ControlPlaneError } from '../../../contracts/lib/errors.ts';
import type { NannyStatus } from '../../../contracts/wire/admin.ts';
import { dataSizeStep, leaderDataBytes } from '../../../contracts/wire/data-size.ts';
import type { ReportAnswer, ReportRequest } from '../../../contracts/wire/join.ts';
import { exitCauseOf } from '../../../contracts/wire/released-texts.ts';
import { activityOf, hasActivity } from '../../engine/activity-of.ts';
import { dispatch } from '../../engine/dispatch.ts';
import { awaitsFirstCluster } from '../../engine/phase.ts';
import { updateTenant } from '../../engine/update-tenant.ts';
import { withClientsSeen } from '../../features/1-cluster/health/clients.ts';
import { crashPauseMs } from '../../features/1-cluster/quorum/failing.ts';
import { withUnhealthySince } from '../../features/1-cluster/quorum/health-problem.ts';
import { hasFailed, seenIn } from '../../features/1-cluster/quorum/member-health.ts';
import { describeChanges } from '../../features/1-cluster/quorum/member-list.ts';
import { reportsSlowness } from '../../features/1-cluster/slowness/observe.ts';
import { isGrowingFast } from '../../features/1-cluster/space/conditions.ts';
import { usageFrom } from '../../features/1-cluster/space/observe-usage.ts';
import { withUsersSeen } from '../../features/2-records/backup/changes.ts';
import { shippingMemberOf } from '../../features/2-records/backup/plan/turn.ts';
import { hasNewerUsers, hasUnsavedUsers, newestUsers } from '../../features/2-records/backup/plan/users.ts';
import { withMembers } from '../../model/members.ts';
import { withMemoryKill } from '../../model/record/health.ts';
import type { Member, MemberIn } from '../../model/record/member.ts';
import { withSizes } from '../../model/record/space.ts';
import type { TenantRecord } from '../../model/record/tenant.ts';
import { admit, NotThisTaskError } from './admit.ts';
import type { JoinCaller, JoinDeps } from './deps.ts';
import { recordObservation } from './timeline.ts';
import { mustLeave } from './unknown.ts';

/**
 * A revision that grew by less is not worth a write. The record may lag behind by this much, because a restore goes 1e9
 * beyond the highest revision.
 */
const revisionStep = 10_000;

/**
 * Handles a nanny's report of a change. Saves it only if it differs from the record, and requests a reconcile only if
 * one is needed.
 */
export async function report(
  deps: JoinDeps,
  request: ReportRequest,
  caller: JoinCaller,
): Promise<ReportAnswer> {
  const { status } = request;
  if (status.tenantId !== request.tenantId || status.memberName !== request.memberName) {
    throw new NotThisTaskError(
      `The report is about ${status.memberName} of ${status.tenantId}, not its sender ${request.memberName}.`,
    );
  }
  const admission = await admit(deps, request, caller);
  if (admission.kind === 'leave') return { leave: true, reason: admission.reason };
  if (admission.kind === 'unknown') {
    if (await mustLeave(deps, request, admission, { hasData: true, status }))
      return { leave: true, reason: admission.reason };
    // The nanny repeats a refused report. That keeps the alarm on, and delivers the report once the record is back.
    throw new ControlPlaneError('not-joined', `The report cannot be recorded: ${admission.reason}.`);
  }
  if (admission.kind === 'member') await recordStatus(deps, admission.tenant, status);
  return { leave: false };
}

async function recordStatus(deps: JoinDeps, before: TenantRecord, status: NannyStatus): Promise<void> {
  if (isLate(status.at, deps.clock.now())) {
    // The report is too old to be saved, so a reconcile queries the member instead.
    if (!hasActivity(before, 'deleting')) await enqueueReconcile(deps, before);
    return;
  }
  let exitMessage: string | undefined;
  const { tenant, saved } = await updateTenant(deps, before, (stored) => {
    exitMessage = describeExit(stored, status);
    const seen = withSeen(stored, status, deps);
    const withUsers = withUsersSeen(seen ?? stored, newestUsers(stored, [status]));
    const next = withClientsSeen(withUsers, [status], deps.clock.now());
    return next === stored ? seen : next;
  });
  // Nothing repairs these tenants, and the delete function watches the tasks itself.
  if (tenant === undefined || hasActivity(tenant, 'deleting', 'moved', 'vacating')) return;
  if ((saved && differs(before, tenant, status.memberName)) || needsReconcile(tenant, status)) {
    await enqueueReconcile(deps, tenant);
  }
  // The sweep reads what root has changed in etcd's users.
  if (needsSweep(tenant, status) || hasNewerUsers(newestUsers(tenant), newestUsers(before)))
    await dispatch(deps, tenant, deps.clock.now(), { kind: 'wanted', controller: 'sweep' });
  // The responsible function may be busy with a long operation, and takes no snapshots.
  if (shippingReport(tenant, status)?.broken !== undefined || haveUsersChanged(before, tenant))
    await dispatch(deps, tenant, deps.clock.now(), { kind: 'wanted', controller: 'backup' });
  if (saved && exitMessage !== undefined) await recordObservation(deps, status, exitMessage);
}

/** Every member reports the same change, and only the first report has news. */
const haveUsersChanged = (before: TenantRecord, after: TenantRecord): boolean =>
  hasNewerUsers(newestUsers(after), newestUsers(before)) && hasUnsavedUsers(after);

/** Only the sweep begins a repair for a slow member and counts it towards a storm, also while another function works. */
function needsSweep(tenant: TenantRecord, status: NannyStatus): boolean {
  const { controller, isObserved } = activityOf(tenant);
  const isSlowWhileLed = reportsSlowness(status) && tenant.remediation?.quorumLostSince === undefined;
  return controller !== 'sweep' && isObserved && (isSlowWhileLed || status.outOfService === true);
}

const enqueueReconcile = (deps: JoinDeps, tenant: TenantRecord): Promise<void> =>
  dispatch(deps, tenant, deps.clock.now(), { kind: 'changed' });

/** An older report is stale: its nanny has stopped waiting for the response, or has a wrong clock. */
const maxReportAgeMs = 30_000;
const isLate = (reportedAt: string, now: Date): boolean =>
  Math.abs(now.getTime() - Date.parse(reportedAt)) > maxReportAgeMs;

function withSeen(stored: TenantRecord, status: NannyStatus, deps: JoinDeps): TenantRecord | undefined {
  const member = stored.members[status.memberName];
  if (member?.state !== 'joined' && member?.state !== 'learner' && member?.state !== 'voting')
    return undefined;
  if (isStale(member.seen?.at, status.at)) return withExit(stored, member, status);
  const seen = seenFrom(status, member);
  // An attempt that has not formed may be given up, and then no client has seen its revisions.
  const revision = stored.incarnation.state === 'formed' ? (status.self?.revision ?? 0) : 0;
  const dataBytes = leaderDataBytes(status);
  const resized =
    dataBytes !== undefined && dataSizeStep(dataBytes) !== dataSizeStep(stored.space?.dataBytes);
  const known = stored.space?.usage;
  const usage = seen.isLeader ? usageFrom(known, [status], deps.clock.now()) : undefined;
  const isNews = resized || (usage !== undefined && `${usage.alarms}` !== `${known?.alarms ?? []}`);
  if (same(member.seen, seen) && revision < stored.highestRevision + revisionStep && !isNews)
    return undefined;
  return {
    ...withMembers(withSizes(withMemoryKill(stored, memoryKillIn(status)), { dataBytes, usage }), [
      withUnhealthySince(member, seen, deps.clock.now()),
    ]),
    highestRevision: Math.max(stored.highestRevision, revision),
  };
}

/** Only reports record an exit of etcd, so a stale one still does. */
function withExit(
  stored: TenantRecord,
  member: MemberIn<'joined' | 'learner' | 'voting'>,
  status: NannyStatus,
): TenantRecord | undefined {
  const lastExitAt = status.etcd.lastExit?.at;
  if (member.seen === undefined || lastExitAt === undefined) return undefined;
  if (Date.parse(member.seen.lastExitAt ?? '') >= Date.parse(lastExitAt)) return undefined;
  return withMembers(withMemoryKill(stored, memoryKillIn(status)), [
    { ...member, seen: { ...member.seen, lastExitAt } },
  ]);
}

const memoryKillIn = ({ memberName: member, etcd: { lastExit } }: NannyStatus) =>
  lastExit && exitCauseOf(lastExit) === 'memory-kill'
    ? { member, at: lastExit.at, reason: lastExit.reason }
    : undefined;

function seenFrom(status: NannyStatus, member: MemberIn<'joined' | 'learner' | 'voting'>) {
  const { self, etcd } = status;
  const version = self?.version ?? member.seen?.version;
  const lastExitAt = etcd.lastExit?.at ?? member.seen?.lastExitAt;
  return {
    ...seenIn(status),
    ...(version !== undefined && { version }),
    ...(lastExitAt !== undefined && { lastExitAt }),
  };
}

/** If two times differ by more, one of the clocks is wrong and their order is unknown. */
const clockToleranceMs = 60_000;

/**
 * A delayed report must not overwrite a newer observation. Both times come from the nanny's own clock, except for
 * members that were unreachable.
 */
function isStale(seenAt: string | undefined, reportedAt: string): boolean {
  if (seenAt === undefined) return false;
  const behind = Date.parse(seenAt) - Date.parse(reportedAt);
  return behind > 0 && behind < clockToleranceMs;
}

/**
 * Describes an exit of etcd for the timeline, because etcd may be running again before any condition shows the exit. In
 * a crash loop only the first exit is described; the member's condition shows the rest.
 */
function describeExit(stored: TenantRecord, { memberName, etcd }: NannyStatus): string | undefined {
  const seen = seenOf(stored, memberName);
  const exit = etcd.lastExit;
  if (exit === undefined || seen === undefined || seen.lastExitAt === exit.at) return undefined;
  // A reconcile may have observed the exit before this report arrived. The member is then unhealthy only since the
  // exit.
  const wasHealthy = !hasFailed(seen) || Date.parse(seen.unhealthySince ?? '') >= Date.parse(exit.at);
  const isRepeated = Date.parse(exit.at) - Date.parse(seen.lastExitAt ?? '') < crashPauseMs;
  if (!wasHealthy && isRepeated) return undefined;
  const then = ['data-lost', 'removed', 'stopped'].includes(etcd.state)
    ? 'it is not started again on this disk'
    : 'its nanny starts it again on the same disk';
  return `${memberName}: ${exit.reason}; ${then}.`;
}

type Seen = Extract<Member, { state: 'voting' }>['seen'];

function same(a: Seen, b: Seen): boolean {
  return (
    a?.unseenSince === b?.unseenSince &&
    a?.healthy === b?.healthy &&
    a?.isLeader === b?.isLeader &&
    a?.version === b?.version &&
    a?.problem === b?.problem &&
    a?.lastExitAt === b?.lastExitAt
  );
}

const seenOf = (tenant: TenantRecord, name: string): Seen => {
  const member = tenant.members[name];
  return member !== undefined && 'seen' in member ? member.seen : undefined;
};

/**
 * While a cluster boots, only the last member to become ready advances the create. Later, every change is reconciled.
 */
function differs(before: TenantRecord, after: TenantRecord, name: string): boolean {
  if (same(seenOf(before, name), seenOf(after, name))) return false;
  if (!awaitsFirstCluster(after)) return true;
  return Object.keys(after.members).every((each) => seenOf(after, each)?.healthy === true);
}

/** Whether a reconcile is needed even if the record is unchanged. */
function needsReconcile(tenant: TenantRecord, status: NannyStatus): boolean {
  if (status.etcd.state === 'data-lost' || status.etcd.state === 'removed') return true;
  // Nannies report only changes, and NOSPACE and CORRUPT must not wait for the next sweep.
  if (status.alarms.length > 0) return true;
  // A client has changed the member list: otherwise no reconcile would notice for minutes.
  if (describeChanges(tenant, status.view?.members) !== undefined) return true;
  if (hasStreamChanged(tenant, status)) return true;
  // The leader reports each 10 % of growth, which keeps the forecast in the condition current.
  if (isGrowingFast(tenant, tenant.space?.usage)) return true;
  if (status.readProblem !== undefined || isShortOfSpace(status) || reportsSlowness(status)) return true;
  const unreachable = (status.view?.members ?? []).filter((other) => !other.reachable);
  return unreachable.some((other) =>
    Object.values(tenant.members).some(
      (member) =>
        member.state === 'voting' && member.etcdId === other.etcdId && member.seen?.healthy === true,
    ),
  );
}

/** The report on the change stream, if it is the shipping member's and concerns the current stream. */
function shippingReport(tenant: TenantRecord, { memberName, backup }: NannyStatus): NannyStatus['backup'] {
  const shipper = shippingMemberOf(tenant);
  return shipper?.member === memberName && shipper.chain === backup?.chain ? backup : undefined;
}

/** Whether the change stream has started to fail, has recovered, or is broken. */
function hasStreamChanged(tenant: TenantRecord, status: NannyStatus): boolean {
  const backup = shippingReport(tenant, status);
  if (backup === undefined) return false;
  const hadProblem = shippingMemberOf(tenant)!.problem !== undefined;
  return backup.broken !== undefined || (backup.problem !== undefined) !== hadProblem;
}

/** Before etcd raises NOSPACE, which at 200 writes a second can be a minute later. */
const isShortOfSpace = ({ self, disk }: NannyStatus): boolean =>
  (self?.dbSizeQuota !== undefined && self.dbSize > self.dbSizeQuota * reclaimShare) ||
  (disk !== undefined && disk.totalBytes - disk.freeBytes > disk.totalBytes * reclaimShare);
