// One health check of a tenant. It writes what was observed into the record, begins a repair if one is needed, and decides
// when the tenant is checked next. The repair itself is carried out by another function (repair.ts).
//
// There are two times for the next check. `nextCheckAt` in the record is the regular one, which the sweep finds when it runs
// each minute. `recheckAt` is an additional check at an exact time, for which a delayed message is sent.

import { activityOf } from '../../../../engine/activity-of.ts';
import { isServing, statusOf } from '../../../../engine/observe/nanny-status.ts';
import { type Observation, taskState } from '../../../../engine/observe/observation.ts';
import { showsHealth } from '../../../../engine/phase.ts';
import { nextRun } from '../../../../engine/schedule.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import { membersIn, quorumOf, withMembers } from '../../../../model/members.ts';
import { dueAt, isLeased, withoutLease } from '../../../../model/record/engine.ts';
import type { Member } from '../../../../model/record/member.ts';
import { withUnownedTasks } from '../../../../model/record/membership.ts';
import { dangerOf } from '../../../../model/record/migration.ts';
import { withoutEndedPause } from '../../../../model/record/operations.ts';
import { turnOf } from '../../../../model/record/repair.ts';
import { withSizes } from '../../../../model/record/space.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { withFailedZone } from '../../../../model/record/zones.ts';
import { withConsistencySeen } from '../../../1-cluster/consistency/observe.ts';
import { withStallsSeen, withTenantUnhealthySince } from '../../../1-cluster/health/changes.ts';
import { withClientsSeen } from '../../../1-cluster/health/clients.ts';
import { takeUp } from '../../../1-cluster/operations/deferred.ts';
import { isOutOfService } from '../../../1-cluster/quorum/avoided.ts';
import type { OfCell } from '../../../1-cluster/quorum/census.ts';
import { withUnhealthySince } from '../../../1-cluster/quorum/health-problem.ts';
import { hasFailed } from '../../../1-cluster/quorum/member-health.ts';
import { dataBytesOf } from '../../../1-cluster/space/observe.ts';
import { usageSeen } from '../../../1-cluster/space/observe-usage.ts';
import { wantsBackupPass } from '../../../2-records/backup/plan/due.ts';
import { streamLateAt, withStream } from '../../../2-records/backup/plan/stream-progress.ts';
import { withDueRotation } from '../../../2-records/certificates/plan/rotation-due.ts';
import { withoutEnded } from '../../../2-records/certificates/revoked.ts';
import { assessHealth, type Health, withConditions, withHealth } from '../../../2-records/status/assess.ts';
import { unownedTasks } from '../../../3-maintenance/membership/ownership.ts';
import { withRunningMembers, withStoppedTasks } from '../../../3-maintenance/membership/stopped-tasks.ts';
import { withoutGap } from '../../../3-maintenance/repair/gap.ts';
import { withRepairFor, withTurn } from '../../../3-maintenance/repair/plan/begin.ts';
import type { SweepResult } from '../sweep-result.ts';
import { changesOf, endOfPauseIn, isOfBackups } from '../timeline.ts';
import { detect, nextRecheckAt } from './detect.ts';
import { findDispute } from './findings.ts';
import { recheckHorizonMs } from './recheck.ts';

export interface SweepContext {
  readonly cell: OfCell;
  /** The operation id for a repair, if one begins. */
  readonly newOperationId: string;
  /** Planned work, such as a defragmentation, is rate limited and may not begin now. */
  readonly holdPlanned?: boolean;
}

/** The only step is to record the result. A tenant without a running cluster, such as a hibernated one, is not observed. */
export const planSweep = (
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  context: SweepContext,
): Decision<'record-health' | 'record-rest'> =>
  activityOf(tenant).isObserved
    ? step({ kind: 'record-health', result: sweepResultOf(tenant, observation, now, context) })
    : step({ kind: 'record-rest' });

/**
 * Computes a formed cluster's new record from an observation, and decides whether a repair begins. While another
 * function works on the tenant, only that function changes the phase.
 */
export function sweepResultOf(
  stored: TenantRecord,
  observation: Observation,
  now: Date,
  { cell, newOperationId, holdPlanned }: SweepContext,
): SweepResult {
  // 1. Record the observation.
  const loaded = withLoadSeen(withTasksSeen(stored, observation, now), observation, now);
  const previous = withConsistencySeen(loaded, observation, now);
  const health = assessHealth(previous, observation, now, cell);
  const observed = withObservation(previous, observation, health, now);

  // 2. Begin a repair. In a busy cell it may have to wait for its turn, and `withTurn` ends that wait.
  const finding =
    observed.paused === undefined
      ? detect(observed, observation, now, cell.zones)
      : findDispute({ tenant: observed, observation });
  const isHeld = holdPlanned && finding?.urgency === 'planned';
  const beginsRepair = finding !== undefined && !isHeld && observed.remediation === undefined;
  let tenant = beginsRepair ? withRepairFor(observed, finding, now, newOperationId) : observed;
  tenant = withTurn(tenant, finding, health, now);

  // 3. Schedule the next regular check, which comes later for a calm tenant. Nothing changes for a repair that waits for
  // its turn, unless an event or a report says so.
  const waitsForTurn = turnOf(tenant) !== undefined;
  const isCalm = !needsCloseWatch(observed, now) && (waitsForTurn || isUneventful(previous, health));
  tenant = withNextCheck(tenant, nextRun(tenant, now, { kind: 'observed', isCalm }).checkAt, now);

  // 4. Start a deferred operation that is due or, failing that, a CA rotation.
  tenant = withDueRotation(takeUp(tenant, now) ?? tenant, now, newOperationId);

  // 5. Note what the detection of storms and failed zones needs.
  tenant = withFailedZoneSeen(withTenantUnhealthySince(tenant, now), observation, now);

  // A repair that begins observes the tenant itself.
  const recheckAt = beginsRepair ? undefined : nextRecheckAt({ observed, tenant, observation, now });
  const wantsBackup = wantsBackupPass(tenant, observation, now);
  return {
    tenant,
    changes: [...endOfPauseIn(stored, tenant), ...changesOf(previous, tenant)],
    finding,
    beginsRepair,
    isCalm,
    recheckAt,
    wantsBackup,
  };
}

/** Whether an alarm may have to be raised or cleared soon. */
function needsCloseWatch(tenant: TenantRecord, now: Date): boolean {
  const mayStreamBeLate = streamLateAt(tenant) !== undefined;
  const hasOutage = tenant.health?.outage !== undefined;
  const isMigrationInDanger = dangerOf(tenant, new Date(now.getTime() + recheckHorizonMs)) !== undefined;
  return mayStreamBeLate || hasOutage || isMigrationInDanger;
}

/** Drops what has expired, and records which tasks have stopped. A nanny that answers overrules an earlier report. */
function withTasksSeen(stored: TenantRecord, { tasks, nannies }: Observation, now: Date): TenantRecord {
  const current = withoutEndedPause(withoutEnded(withoutGap(stored, now), now), now);
  const stopped = withStoppedTasks(current, Object.values(tasks)) ?? current;
  return withRunningMembers(stopped, (name) => nannies[name]?.reachable === true);
}

/** Records what the clients do to the cluster, on which the members' health depends. */
function withLoadSeen(tenant: TenantRecord, observation: Observation, now: Date): TenantRecord {
  const statuses = membersIn(tenant, 'voting').flatMap(
    ({ name }) => statusOf(name, tenant, observation) ?? [],
  );
  return withStallsSeen(withClientsSeen(tenant, statuses, now), observation, now);
}

/** Applies the observation to the record: member states, the change stream, conditions and sizes. */
function withObservation(
  tenant: TenantRecord,
  observation: Observation,
  health: Health,
  now: Date,
): TenantRecord {
  const updated = withStream(withSeen(tenant, health, now), observation);
  const owned = observation.allTasks
    ? withUnownedTasks(updated, unownedTasks(updated, observation, now))
    : updated;
  const sized = withSizes(owned, {
    dataBytes: dataBytesOf(observation),
    usage: usageSeen(tenant, observation, now),
  });
  return showsHealth(tenant) ? withHealth(sized, health, now) : withConditions(sized, health, now);
}

/**
 * Whether the tenant is available, with no slow member, no stale backup and no unknown cluster condition. A paused tenant
 * depends on a prompt alarm, because it is not repaired.
 */
const isUneventful = (tenant: TenantRecord, { phase, conditions }: Health): boolean =>
  phase === 'available' &&
  tenant.paused === undefined &&
  !conditions.some(
    ({ type, status }) => ['BackupFresh', 'MembersResponsive'].includes(type) && status === 'False',
  ) &&
  !conditions.some(({ type, status }) => status === 'Unknown' && !isOfBackups(type));

/**
 * Schedules the next sweep and drops an expired lease. A live lease holder sets `nextCheckAt` itself, so that the sweep
 * finds the tenant if the holder crashes.
 */
function withNextCheck(tenant: TenantRecord, checkAt: Date, now: Date): TenantRecord {
  return isLeased(tenant, now) ? tenant : dueAt(withoutLease(tenant), checkAt);
}

/** `seen.at` changes only with the observed state, so a sweep that finds nothing new leaves the member unchanged. */
function withSeen(tenant: TenantRecord, health: Health, now: Date): TenantRecord {
  const members = membersIn(tenant, 'voting', 'learner').flatMap((member): Member[] => {
    const seen = health.members[member.name];
    const before = member.seen;
    if (seen === undefined) {
      // The member's state is unknown. The last known one stays, with a note of since when it has not been confirmed.
      if (before === undefined || before.unseenSince !== undefined) return [];
      return [{ ...member, seen: { ...before, unseenSince: tenant.health?.seenAt ?? before.at } }];
    }
    const isUnchanged =
      before?.unseenSince === undefined &&
      before?.healthy === seen.healthy &&
      before.isLeader === seen.isLeader &&
      before.version === (seen.version ?? before.version) &&
      before.problem === seen.problem &&
      (!hasFailed(seen) || before.unhealthySince !== undefined);
    return isUnchanged ? [] : [withUnhealthySince(member, seen, now)];
  });
  return withMembers(tenant, members);
}

/**
 * Notes the zone of the members that have failed or are out of service, if they share one. Members that answer count only
 * while a majority serves, because losing a leader or a quorum makes them unhealthy too. The note stays until the tenant is
 * healthy again.
 */
function withFailedZoneSeen(tenant: TenantRecord, observation: Observation, now: Date): TenantRecord {
  if (tenant.health?.unhealthySince === undefined) return withFailedZone(tenant, undefined);
  const voters = membersIn(tenant, 'voting');
  const serving = voters.filter(({ name }) => isServing(statusOf(name, tenant, observation)));
  const silent = voters.filter(
    ({ name, seen }) => seen?.healthy === false && !observation.nannies[name]?.reachable,
  );
  const impaired = voters.filter(({ name, seen }) => hasFailed(seen) || isOutOfService(tenant, name));
  const failed = silent.length === 0 && serving.length >= quorumOf(voters.length) ? impaired : silent;
  const [zone, ...others] = new Set(failed.map((member) => member.zone));
  if (zone === undefined) return tenant;
  if (others.length > 0) return withFailedZone(tenant, undefined);
  const confirmed = failed.every((member) =>
    ['stopping', 'stopped'].includes(taskState(member, observation, now)),
  );
  const isOnlySlow = !voters.some(({ seen }) => hasFailed(seen));
  return withFailedZone(tenant, { zone, confirmed, ...(isOnlySlow && { isOnlySlow }) });
}
