import { LaunchRefusedError, TransientError } from '../../../../contracts/lib/errors.ts';
import { withBackoff, withoutBackoff } from '../../../engine/backoff.ts';
import type { Ids } from '../../../engine/ports/clock.ts';
import type { LaunchRequest, TaskRuntime } from '../../../engine/ports/tasks.ts';
import type { Handlers, Outcome, StepContext } from '../../../engine/step-handler.ts';
import { type Cell, zonesOf } from '../../../model/cell.ts';
import { membersOf } from '../../../model/members.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import type { WorkerTask } from '../../../model/record/worker.ts';
import { withBadZone } from '../../../model/record/zones.ts';
import { withTrouble } from '../../2-records/backup/plan/turn.ts';
import { withWorkerDiskDisposable } from '../disks/changes.ts';
import { badZoneOf } from '../zones/open-zones.ts';
import { workTask } from './plan.ts';

export interface WorkDeps {
  readonly cell: Cell;
  readonly runtime: Pick<TaskRuntime, 'launch' | 'stop'>;
  readonly ids: Pick<Ids, 'memberName' | 'ulid'>;
}

/** The smallest ephemeral storage that Fargate gives a task. */
const leastEphemeralGiB = 21;

/**
 * The steps that order, launch, retry and end a worker: the temporary task that prepares a restore or tests a backup (a
 * drill).
 */
export function workHandlers(deps: WorkDeps) {
  const { cell } = deps;
  const zones = zonesOf(cell);
  const zoneAfter = ({ zone }: Pick<WorkerTask, 'zone'>): string =>
    zones[(zones.indexOf(zone) + 1) % zones.length]!;
  return {
    async 'order-work'(step, { tenant: known, now }) {
      const { purpose, operationId, snapshotId, outputPrefix } = step;
      const zone = step.zone === badZoneOf(known, now) ? zoneAfter(step) : step.zone;
      const [name, orderId] = [deps.ids.memberName(), deps.ids.ulid()];
      const output = outputPrefix === undefined ? {} : { output: { key: outputKey(outputPrefix, orderId) } };
      const work: WorkerTask = {
        name,
        purpose,
        ...(operationId !== undefined && { operationId }),
        attempt: 1,
        order: { ...step.order, orderId, bucket: cell.backupBucket, ...output },
        zone,
        requestedAt: now.toISOString(),
        ...(snapshotId !== undefined && { snapshotId }),
      };
      return {
        event: 'decided',
        message: `Worker ${name} requested in ${zone}: ${describeSource(work)}.`,
        mutate: (tenant) => (tenant.work === undefined ? { ...tenant, work } : undefined),
      };
    },

    async 'launch-work'(_step, { tenant, now }) {
      const { work } = tenant;
      if (work === undefined) return nothingToDo;
      const launched = await launchSomewhere(tenant, work);
      if (launched instanceof LaunchRefusedError) return moveToNextZone(work, launched.message, now);
      const { taskArn, zone } = launched;
      return {
        message: `Worker ${work.name} launched in ${zone}.`,
        invalidates: 'tasks',
        recordsWhatExists: true,
        mutate: changing(work.name, (stored) =>
          stored.taskArn === undefined
            ? { ...stored, zone, taskArn, launchedAt: now.toISOString() }
            : undefined,
        ),
      };
    },

    async 'retry-work'({ name, reason }, context) {
      const { tenant, now } = context;
      if (tenant.work?.name !== name) return nothingToDo;
      const { attempt, purpose, zone } = tenant.work;
      // If the task has never started, its zone is avoided for a while. Otherwise each worker and member that follows
      // would wait as long there.
      const isStuck = purpose !== 'drill' && workTask(tenant.work, context.observation, now) === 'coming';
      await stop(context, reason);
      const [next, orderId] = [deps.ids.memberName(), deps.ids.ulid()];
      return {
        event: 'decided',
        message: `Worker ${name} failed (${reason}); ${next} tries again.`,
        invalidates: 'tasks',
        mutate: (stored) => {
          // The worker may have reported its result and exited between the reads of the record and of ECS.
          if (stored.work?.progress?.state === 'done') return undefined;
          // The zone may be the cause.
          const retry = (work: WorkerTask) => ({
            ...again(work, next, orderId, now),
            zone: zoneAfter(work),
          });
          const changed = changing(
            name,
            retry,
          )(withBadZone(withWorkerDiskDisposable(stored), isStuck ? zone : undefined, now));
          // The launch has cleared the back-off. Without a new one, a task that starts and fails would be tried again
          // at once.
          return changed && withBackoff(changed, reason, now, attempt);
        },
      };
    },

    async 'end-work'({ name, reason }, context) {
      if (context.tenant.work?.name !== name) return nothingToDo;
      await stop(context, reason);
      return {
        message: `Stopping worker ${name}: ${reason}.`,
        invalidates: 'tasks',
        mutate: (stored) => {
          if (stored.work?.name !== name) return undefined;
          const { work: _work, ...rest } = withWorkerDiskDisposable(stored);
          return withoutBackoff(rest);
        },
      };
    },
  } satisfies Handlers;

  /**
   * Tries the recorded zone first and then the others, because a worker can run anywhere. A refusal ends the attempt:
   * it has to be recorded before the next one.
   */
  async function launchSomewhere(
    tenant: TenantRecord,
    work: WorkerTask,
  ): Promise<{ taskArn: string; zone: string } | LaunchRefusedError> {
    const others = zones.filter((zone) => zone !== work.zone);
    let failure: unknown;
    for (const zone of [work.zone, ...others]) {
      try {
        return await deps.runtime.launch(launchRequest(tenant, work, zone));
      } catch (error) {
        if (error instanceof LaunchRefusedError) return error;
        if (!(error instanceof TransientError)) throw error;
        failure ??= error;
      }
    }
    throw failure;
  }

  /** Records a refusal. The next zone is tried at once, and the back-off begins when every zone has refused. */
  function moveToNextZone(work: WorkerTask, reason: string, now: Date): Outcome {
    const zone = zoneAfter(work);
    const refusals = (work.refusals ?? 0) + 1;
    const backsOff = refusals % zones.length === 0;
    // Drills run without the lease and have a back-off of their own.
    const withFailure = work.purpose === 'drill' ? withTrouble : withBackoff;
    return {
      event: 'none',
      message: `Worker ${work.name} was not launched (${reason}); trying ${zone}.`,
      invalidates: 'tasks',
      ...(backsOff && { failure: reason }),
      mutate: (tenant) => {
        const stored = tenant.work;
        const isSameAttempt = stored?.name === work.name && stored.refusals === work.refusals;
        if (!isSameAttempt || stored.taskArn !== undefined) return undefined;
        const moved = { ...tenant, work: { ...stored, zone, refusals } };
        return backsOff ? withFailure(moved, `launch-work: ${reason}`, now) : moved;
      },
    };
  }

  function launchRequest(tenant: TenantRecord, work: WorkerTask, zone: string): LaunchRequest {
    const { tenantId, spec } = tenant;
    const { name: memberName, snapshotId, refusals, attempt } = work;
    // EBS may refuse the provisioned rate only after RunTask has answered, so every third task does without it.
    const plain = (attempt + (refusals ?? 0)) % 3 === 0 && { plainDisk: true };
    const ownerId = tenant.id;
    const base = {
      cell,
      tenantId,
      ownerId,
      memberName,
      zone,
      refusals,
      size: spec.size,
      labels: spec.labels,
    };
    // Ephemeral storage costs nothing and ends with the task. Only the copy of a kept disk has to be a volume.
    return snapshotId === undefined
      ? {
          ...base,
          volume: 'ephemeral',
          storageGiB: Math.max(leastEphemeralGiB, spec.storageGiB),
          work: {},
        }
      : { ...base, volume: 'ebs', storageGiB: largestDisk(tenant), work: { snapshotId, ...plain } };
  }

  async function stop({ tenant, observation }: StepContext, reason: string): Promise<void> {
    const { name, taskArn } = tenant.work!;
    // If the answer to a launch was not saved, the record lacks the task. It is then found by the worker's name among the
    // listed tasks.
    const theirs = Object.values(observation.tasks).filter((task) => task.memberName === name);
    const arns = new Set([
      ...(taskArn === undefined ? [] : [taskArn]),
      ...theirs.map((task) => task.taskArn),
    ]);
    await Promise.all([...arns].map((arn) => deps.runtime.stop(cell, arn, reason.slice(0, 200))));
  }
}

/** A volume must not be smaller than the volume that it is copied from. */
const largestDisk = (tenant: TenantRecord): number =>
  Math.max(tenant.spec.storageGiB, ...membersOf(tenant).map(({ made }) => made?.storageGiB ?? 0));

const outputKey = (prefix: string, orderId: string): string => `${prefix}${orderId}.snap`;

/** A new name makes ECS start another task. A new key is needed because nothing is overwritten. */
function again(work: WorkerTask, name: string, orderId: string, now: Date): WorkerTask {
  const { purpose, operationId, order, zone, snapshotId } = work;
  const { output } = order;
  return {
    name,
    purpose,
    ...(operationId !== undefined && { operationId }),
    attempt: work.attempt + 1,
    order: {
      ...order,
      orderId,
      ...(output && { output: { ...output, key: output.key.replace(order.orderId, orderId) } }),
    },
    zone,
    requestedAt: now.toISOString(),
    ...(snapshotId !== undefined && { snapshotId }),
  };
}

/** Applies a change to the record's worker, if that still has this name, and clears the back-off. */
const changing =
  (name: string, change: (work: WorkerTask) => WorkerTask | undefined) =>
  (tenant: TenantRecord): TenantRecord | undefined => {
    const work = tenant.work?.name === name ? change(tenant.work) : undefined;
    return work && withoutBackoff({ ...tenant, work });
  };

const describeSource = ({ purpose, order: { source, until } }: WorkerTask): string => {
  const what = source.kind === 'disk' ? 'the disk of a former member' : `backup ${source.key}`;
  const end = until?.revision ?? until?.at;
  return `${purpose} of ${what}${end === undefined ? '' : ` up to ${end}`}`;
};

const nothingToDo: Outcome = { message: 'the worker is gone', notYet: 'the worker is gone' };
