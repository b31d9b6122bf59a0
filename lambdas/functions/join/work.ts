import type * as z from 'zod';
import { ControlPlaneError } from '../../../contracts/lib/errors.ts';
import type { JoinAnswer, JoinRequest } from '../../../contracts/wire/join.ts';
import type { workReportAnswerSchema, workReportSchema } from '../../../contracts/wire/work.ts';
import type { WorkProgress } from '../../../contracts/wire/work-order.ts';
import { controllerOf } from '../../engine/activity-of.ts';
import { dispatch } from '../../engine/dispatch.ts';
import { updateTenant } from '../../engine/update-tenant.ts';
import { withWorkerReport } from '../../features/1-cluster/worker/changes.ts';
import type { ControllerName } from '../../model/controller-name.ts';
import type { TenantRecord } from '../../model/record/tenant.ts';
import type { WorkerTask } from '../../model/record/worker.ts';
import { admit } from './admit.ts';
import { signLeaves } from './certificates.ts';
import type { JoinCaller, JoinDeps } from './deps.ts';

/** Progress within a phase is written no more often: each write may conflict with the function that holds the lease. */
const writeEveryMs = 2_000;

/** Returns the work order to a worker whose identity has been verified. */
export async function joinWorker(
  deps: JoinDeps,
  request: JoinRequest,
  caller: JoinCaller,
  tenant: TenantRecord,
  work: WorkerTask,
): Promise<JoinAnswer> {
  if (isFinal(work.progress)) return { answer: 'leave', reason: 'the work has ended' };
  // Sign before recording anything: an invalid request must not count as a worker that has started.
  const owner = { name: work.name, ip: caller.sourceIp };
  const certificates = await signLeaves(deps, tenant, owner, request.csrs);
  if (work.ip === undefined) {
    const at = deps.clock.now().toISOString();
    const recorded = await updateTenant(deps, tenant, (stored) =>
      stored.work?.name === work.name && stored.work.taskArn === work.taskArn && stored.work.ip === undefined
        ? withWorkerReport(stored, { ip: caller.sourceIp, toldAt: at })
        : undefined,
    );
    if (recorded.tenant?.work?.name !== work.name) {
      return { answer: 'leave', reason: 'the work is not wanted any more' };
    }
  }
  return { answer: 'work', order: work.order, certificates };
}

/**
 * Saves a worker's progress in the record. A final state is written once and wakes the function that ordered the work.
 *
 * @throws NotThisTaskError, ControlPlaneError `not-joined`
 */
export async function takeProgress(
  deps: JoinDeps,
  report: z.infer<typeof workReportSchema>,
  caller: JoinCaller,
): Promise<z.infer<typeof workReportAnswerSchema>> {
  const admission = await admit(deps, report, caller);
  if (admission.kind === 'leave' || admission.kind === 'unknown') return { leave: true };
  if (admission.kind !== 'worker' || admission.work.ip === undefined) {
    throw new ControlPlaneError('not-joined', `${report.memberName} is not a worker that has joined.`);
  }
  const { orderId, progress } = report;
  let phaseChanged = false;
  const { tenant, saved } = await updateTenant(deps, admission.tenant, (stored) => {
    const { work } = stored;
    if (work?.name !== report.memberName || work.order.orderId !== orderId || isFinal(work.progress)) {
      return undefined;
    }
    const now = deps.clock.now();
    phaseChanged = phaseOf(work.progress) !== phaseOf(progress);
    const quiet = work.toldAt !== undefined && now.getTime() - Date.parse(work.toldAt) < writeEveryMs;
    if (quiet && !phaseChanged) return undefined;
    const at = now.toISOString();
    return withWorkerReport(stored, {
      progress,
      toldAt: at,
      phaseSince: phaseChanged ? at : (work.phaseSince ?? at),
    });
  });
  const work = tenant?.work;
  if (tenant === undefined || work?.name !== report.memberName || work.order.orderId !== orderId) {
    return { leave: true };
  }
  const ended = isFinal(work.progress);
  // A final state that is stored is sent again: the function that ordered the work may have missed the first message.
  if ((saved && phaseChanged) || ended)
    await dispatch(deps, tenant, deps.clock.now(), {
      kind: 'wanted',
      controller: orderingControllerOf(tenant, work),
    });
  return { leave: ended };
}

const isFinal = (progress: WorkProgress | undefined): boolean =>
  progress?.state === 'done' || progress?.state === 'failed';

const phaseOf = (progress: WorkProgress | undefined): string =>
  progress?.state === 'running' ? progress.phase : (progress?.state ?? 'none');

/** The backup function orders drills, whatever operation is in progress. */
const orderingControllerOf = (tenant: TenantRecord, { purpose }: WorkerTask): ControllerName =>
  purpose === 'drill' ? 'backup' : controllerOf(tenant);
