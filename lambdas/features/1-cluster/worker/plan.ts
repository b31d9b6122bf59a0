// Follows a worker, the temporary task that prepares a restore or tests a backup, from its launch to its result.

import { describeTransfer } from '../../../../contracts/api/transfer.ts';
import type { WorkProgress, WorkResult } from '../../../../contracts/wire/work-order.ts';
import { backoffWait } from '../../../engine/backoff.ts';
import { waitSoon } from '../../../engine/decide.ts';
import { type Observation, type TaskState, taskEnd, taskState } from '../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../engine/step.ts';
import type { WorkerStep } from '../../../engine/step-sets.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import type { WorkerTask } from '../../../model/record/worker.ts';

/** Attempts before an order counts as failed, unless the caller sets `retryForever`. */
const attempts = 3;
/** Fargate starts a task in about a minute. After this long, another task is tried in another zone. */
const workerStartLimitMs = 3 * 60_000;
/** A worker reports its progress every few seconds. One that is silent for this long hangs. */
const silentLimitMs = 10 * 60_000;

export type WorkFailure = Extract<WorkProgress, { state: 'failed' }>;

export type WorkView =
  /** Launch it, wait for it, or let another task try. */
  | { readonly kind: 'decision'; readonly decision: Decision<WorkerStep> }
  | { readonly kind: 'done'; readonly result: WorkResult; readonly order: WorkerTask['order'] }
  /** A permanent failure: no other task is tried. */
  | { readonly kind: 'failed'; readonly failure: WorkFailure };

/**
 * The state of the record's worker. The function that ordered it (`order-work`) calls this until it is `done` or
 * `failed`, records what it needs from the result, and only then ends the work (`end-work`). After a crash in between,
 * the result is read again.
 *
 * A worker is launched like a member but is in no member list, so losing its task does not affect quorum. If its task
 * ends without a result or fails transiently, another one tries again: up to three times, or without limit if there is
 * no other source (`retryForever`).
 */
export function followWork(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  { retryForever = false }: { readonly retryForever?: boolean } = {},
): WorkView {
  const { work } = tenant;
  if (work === undefined) throw new Error(`Tenant ${tenant.tenantId} has no worker.`);
  const decide = (decision: Decision<WorkerStep>): WorkView => ({ kind: 'decision', decision });
  const { progress } = work;
  if (progress?.state === 'done') return { kind: 'done', result: progress.result, order: work.order };
  const failure = progress?.state === 'failed' ? progress : whyLost(work, observation, now);
  if (failure !== undefined) {
    // `passing` is the code of a transient failure. Also, an intact backup that one worker cannot use may work on another
    // machine.
    const mayPass =
      failure.code === 'passing' || (failure.code === 'unusable' && work.order.source.kind === 'full');
    const hasAttempts = work.attempt < attempts || (retryForever && failure.code === 'passing');
    if (!mayPass || !hasAttempts) return { kind: 'failed', failure };
    return decide(step({ kind: 'retry-work', name: work.name, reason: failure.problem }));
  }
  if (work.taskArn === undefined) return decide(backoffWait(tenant, now) ?? step({ kind: 'launch-work' }));
  return decide(waitSoon('wait-for-work', describeProgress(work), 5));
}

/** Describes the phase, its progress, its speed and the remaining time. */
export function describeProgress({ name, ip, progress, attempt, phaseSince, toldAt }: WorkerTask): string {
  const again = attempt > 1 ? ` (attempt ${attempt})` : '';
  if (ip === undefined) return `worker ${name} has not joined yet${again}`;
  if (progress?.state !== 'running') return `worker ${name} is starting${again}`;
  const { phase, bytes, totalBytes } = progress;
  const tookMs = Date.parse(toldAt ?? '') - Date.parse(phaseSince ?? '');
  const far = bytes === undefined ? '' : `: ${describeTransfer(bytes, totalBytes, tookMs)}`;
  return `worker ${name} is ${phase}${far}${again}`;
}

/** What ECS knows of the worker's task. */
export const workTask = (work: WorkerTask, observation: Observation, now: Date): TaskState =>
  taskState(asMember(work), observation, now);

/** Why the worker counts as lost: its task stopped without a result, or it has been silent for too long. */
function whyLost(work: WorkerTask, observation: Observation, now: Date): WorkFailure | undefined {
  const passing = (problem: string): WorkFailure => ({ state: 'failed', code: 'passing', problem });
  const task = workTask(work, observation, now);
  if (task === 'stopped' || task === 'stopping') {
    return passing(`the task of ${work.name} stopped: ${taskEnd(asMember(work), observation)}`);
  }
  const silentSince = work.toldAt ?? work.launchedAt;
  if (silentSince === undefined) return undefined;
  const limitMs = work.ip === undefined ? workerStartLimitMs : silentLimitMs;
  return now.getTime() - Date.parse(silentSince) > limitMs
    ? passing(`${work.name} has not reported for ${limitMs / 60_000} minutes`)
    : undefined;
}

/** The worker in the shape of a new member, so that the functions for members' tasks can be used. */
const asMember = ({ name, zone, requestedAt, taskArn, launchedAt }: WorkerTask) =>
  taskArn === undefined
    ? ({ state: 'requested', name, zone, requestedAt } as const)
    : ({
        state: 'launching',
        name,
        zone,
        requestedAt,
        taskArn,
        launchedAt: launchedAt ?? requestedAt,
      } as const);
