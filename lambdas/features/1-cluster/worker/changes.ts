import { without } from '../../../model/part.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import type { WorkerTask } from '../../../model/record/worker.ts';

export const withoutWorker = (tenant: TenantRecord): TenantRecord => without(tenant, 'work');

/** What the worker itself has reported: where it joined from, or its progress. */
export const withWorkerReport = (
  tenant: TenantRecord,
  report: Pick<WorkerTask, 'ip' | 'progress' | 'toldAt' | 'phaseSince'>,
): TenantRecord => ({ ...tenant, work: { ...tenant.work!, ...report } });
