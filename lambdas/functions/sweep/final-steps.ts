import { orRetryable } from '../../../contracts/lib/errors.ts';
import { isSameValue } from '../../../contracts/lib/same-value.ts';
import { activityOf, controllerOf } from '../../engine/activity-of.ts';
import { dispatch, dispatchOnce, send } from '../../engine/dispatch.ts';
import type { Observation } from '../../engine/observe/observation.ts';
import { nextRun } from '../../engine/schedule.ts';
import type { SweepDeps } from '../../engine/sweep-deps.ts';
import { mayWait, takePlannedTurn, takeRepairTurn } from '../../engine/turns.ts';
import { cleanUpTenantDisks } from '../../features/1-cluster/disks/sweep.ts';
import { metricsOfFailingSnapshot } from '../../features/2-records/backup/plan/hibernated.ts';
import { awaitTurn, noteWaiting } from '../../features/3-maintenance/repair/sweep/waiting.ts';
import { withDescriptorOf } from '../../features/4-lifecycle/rebuild/changes.ts';
import { whyMigrationPages, whyUnconfirmed } from '../../features/5-oversight/monitoring/blocked.ts';
import { logHealth } from '../../features/5-oversight/monitoring/health-log.ts';
import { unseenSeconds } from '../../features/5-oversight/monitoring/metrics.ts';
import { type SweepContext, sweepResultOf } from '../../features/5-oversight/triage/plan/sweep.ts';
import type { SweepResult } from '../../features/5-oversight/triage/sweep-result.ts';
import { controlPlane } from '../../model/operation.ts';
import { dueAt, withMessageOf } from '../../model/record/engine.ts';
import { turnOf } from '../../model/record/repair.ts';
import type { TenantRecord } from '../../model/record/tenant.ts';
import type { Controller } from '../../reconciler/controller.ts';
import { publishTenantMetrics } from '../../reconciler/publish-metrics.ts';

/**
 * The steps of the sweep. It holds no lease, because it changes only the record, in one conditional save. After a
 * conflict, the other function has newer data.
 *
 * @param hasStoppedTasks an event has reported the end of a task
 */
export function sweepHandlers(deps: SweepDeps, context: SweepContext, hasStoppedTasks: boolean) {
  const { clock } = deps;
  const fleet = { ...deps, store: deps.fleet ?? deps.store };
  return {
    async 'record-rest'(held, _step, { tenant, observation, now }) {
      const run = nextRun(tenant, now, { kind: 'resting' });
      const failing = metricsOfFailingSnapshot(tenant, now);
      if (failing !== undefined) deps.metrics.tenant(tenant.tenantId, failing);
      logHealth(deps.log, tenant);
      await send(deps, tenant.tenantId, run);
      await held.save((stored) => ifUnchanged(tenant, stored, dueAt(tenant, run.checkAt)));
      await noteWaiting(deps, tenant, undefined);
      await removeDisks(deps, tenant, observation);
    },

    async 'record-health'(held, { result: first }, { tenant, observation }) {
      const isPlanned = beginsPlannedWork(first);
      const plannedTurn = isPlanned ? await takePlannedTurn(fleet) : undefined;
      const holdPlanned = plannedTurn === undefined;
      const plan = (stored: TenantRecord) =>
        sweepResultOf(stored, observation, clock.now(), { ...context, holdPlanned });
      const isHeld = isPlanned && holdPlanned;
      const result = isHeld ? plan(tenant) : first;
      publishMetrics(deps, result.tenant, observation);
      const hasNoted = await noteUnhealthy(deps, tenant, result.tenant);
      const isSaved = await held.save(
        (stored) =>
          ifUnchanged(tenant, stored, result.tenant) ?? ifRepairStarts(tenant, stored, result, plan),
      );
      if (!isSaved) return retryAfterConflict(deps, held.tenant(), hasNoted);

      const saved = held.tenant();
      // The repair is saved before it takes its turn, so that of several concurrent sweeps only one takes a turn.
      const after = takesTurn(result, saved)
        ? await awaitTurn(deps, saved, plannedTurn ?? (await takeRepairTurn(fleet)))
        : saved;
      // A crash from here on loses only messages and timeline entries, never the repair, which is in the record.
      const hasNews = hasStoppedTasks || isNewsFor(tenant, after, clock.now());
      await dispatch(deps, after, clock.now(), {
        kind: 'observed',
        ...result,
        hasNews,
        isUrgent: isUrgent(result),
      });
      await noteHealthy(deps, tenant, result);
      await noteWaiting(deps, after, isHeld ? first.finding?.reason : undefined);
      if (hasNoOtherWork(tenant, after)) await removeDisks(deps, after, observation);
    },
  } satisfies Controller['finalHandlers'];
}

/**
 * Sweeps again, or queues the function that is responsible now. Only a sweep records that a tenant has become unhealthy,
 * so it runs again in any case if S8's list is ahead of the record.
 */
async function retryAfterConflict(deps: SweepDeps, tenant: TenantRecord, hasNoted: boolean): Promise<void> {
  const again = { controller: 'sweep', seconds: 1 } as const;
  await dispatchOnce(deps, tenant, { kind: 'retry', ...again });
  if (hasNoted && tenant.health?.unhealthySince === undefined && controllerOf(tenant) !== 'sweep')
    await dispatch(deps, tenant, deps.clock.now(), { kind: 'wanted', ...again });
}

const isUrgent = ({ finding }: SweepResult): boolean => finding?.urgency === 'urgent';

const beginsPlannedWork = ({ beginsRepair, finding }: SweepResult): boolean =>
  beginsRepair && finding?.urgency === 'planned';

const takesTurn = (result: SweepResult, saved: TenantRecord): boolean =>
  result.beginsRepair && !isUrgent(result) && mayWait(saved);

/** No other function has work, before or after this sweep. */
const hasNoOtherWork = (before: TenantRecord, after: TenantRecord): boolean =>
  controllerOf(before) === 'sweep' && activityOf(after).name === 'serving';

/** A sweep that was not due has been asked for by an event or a report. */
const isNewsFor = (before: TenantRecord, after: TenantRecord, now: Date): boolean =>
  controllerOf(after) !== controllerOf(before) || Date.parse(before.schedule.nextCheckAt) > now.getTime();

function publishMetrics(
  { metrics, log, clock }: SweepDeps,
  tenant: TenantRecord,
  observation: Observation,
): void {
  const { tenantId } = tenant;
  publishTenantMetrics(metrics, tenant, observation, clock.now());
  logHealth(log, tenant);
  const UnseenSeconds = unseenSeconds(tenant, clock.now());
  if (UnseenSeconds !== undefined) metrics.fleet({ UnseenSeconds });
  const obstacle = whyUnconfirmed(tenant, observation) ?? whyMigrationPages(tenant, clock.now());
  if (obstacle === undefined) return;
  metrics.fleet({ Blocked: 1 });
  log.warn(`Blocked: ${obstacle}`, { tenantId });
}

/**
 * The next function asks S8, so the note has to be there before the record is saved. If that save fails because another
 * sweep was first, the note stays: one too many only makes S8 more careful, for half an hour at most.
 * @returns whether it has written a note
 */
async function noteUnhealthy(
  { store }: SweepDeps,
  before: TenantRecord,
  after: TenantRecord,
): Promise<boolean> {
  const [since, failedZone] = [after.health?.unhealthySince, after.zones?.failed];
  const isNoted =
    before.health?.unhealthySince !== undefined && isSameValue(failedZone, before.zones?.failed);
  if (since === undefined || isNoted) return false;
  await store.noteUnhealthy(after.cell, after.tenantId, new Date(since), failedZone);
  return true;
}

/** Takes a tenant that is healthy again off S8's list, and writes the timeline. */
async function noteHealthy(
  { store, ids, clock }: SweepDeps,
  before: TenantRecord,
  { tenant, changes }: SweepResult,
) {
  const { cell, tenantId } = tenant;
  if (before.health?.unhealthySince !== undefined && tenant.health?.unhealthySince === undefined)
    await store.noteUnhealthy(cell, tenantId, undefined);
  for (const change of changes) {
    const at = clock.now().toISOString();
    await store.appendEvent({
      eventId: ids.ulid(),
      tenantId,
      at,
      kind: 'seen',
      requestedBy: controlPlane,
      ...change,
    });
  }
}

/** If EC2 or its budget refuses for now, the next sweep tries again. */
async function removeDisks(deps: SweepDeps, { tenantId, disks }: TenantRecord, observation: Observation) {
  if (disks?.leftSince !== undefined) await orRetryable(cleanUpTenantDisks(deps, tenantId, observation));
}

/**
 * `after`, unless another function has changed the record since `before` was read. A queued message is no change.
 * Otherwise two slow sweeps, each waiting for a member that does not answer, would block each other's saves forever.
 */
function ifUnchanged(
  before: TenantRecord,
  stored: TenantRecord,
  after: TenantRecord,
): TenantRecord | undefined {
  const updated = (tenant: TenantRecord): TenantRecord => ({
    ...withDescriptorOf(withMessageOf(tenant, stored), stored),
    recordVersion: stored.recordVersion,
  });
  return stored === before || isSameValue(updated(before), stored) ? updated(after) : undefined;
}

/**
 * A repair begins regardless of what other functions have written about the same members meanwhile. Otherwise, when
 * observations take seconds because members do not answer or the machine is busy, reports and other sweeps could delay
 * it for half a minute.
 */
function ifRepairStarts(
  before: TenantRecord,
  stored: TenantRecord,
  planned: SweepResult,
  plan: (stored: TenantRecord) => SweepResult,
): TenantRecord | undefined {
  if (!startsRepair(before, planned) || !isSameValue(stableFieldsOf(stored), stableFieldsOf(before)))
    return undefined;
  const result = plan(stored);
  return startsRepair(stored, result) ? result.tenant : undefined;
}

/** Whether a repair begins, or ends its wait. */
const startsRepair = (before: TenantRecord, { beginsRepair, tenant }: SweepResult): boolean =>
  beginsRepair || (turnOf(before) !== undefined && turnOf(tenant) === undefined);

/** The parts of a record that must not have changed, so that an older observation still applies to it. */
const stableFieldsOf = ({
  incarnation,
  operation,
  remediation,
  paused,
  spec,
  status,
  members,
}: TenantRecord) => ({
  ...{ incarnation, operation, remediation, paused, spec, phase: status.phase },
  members: Object.values(members).map(({ name, state }) => `${name} ${state}`),
});
