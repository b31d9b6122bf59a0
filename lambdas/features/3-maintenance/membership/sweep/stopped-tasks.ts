import * as z from 'zod';
import { messageOf } from '../../../../../contracts/lib/errors.ts';
import { dispatch } from '../../../../engine/dispatch.ts';
import { forEachTenant } from '../../../../engine/each-tenant.ts';
import { eventsIn, tenantOfTask } from '../../../../engine/queue.ts';
import { healthyCheckMs } from '../../../../engine/schedule.ts';
import type { SweepDeps } from '../../../../engine/sweep-deps.ts';
import { updateTenant } from '../../../../engine/update-tenant.ts';
import { stopReasonOf, type TaskView } from '../../../../model/task.ts';
import { withStoppedTasks } from '../stopped-tasks.ts';

type Deps = Pick<SweepDeps, 'cell' | 'store' | 'runtime' | 'dispatcher' | 'clock' | 'metrics' | 'log'>;

const time = z.iso.datetime({ offset: true }).transform(Date.parse).optional().catch(undefined);

/** The detail has the fields of the Task type (ECS developer guide, "Amazon ECS task state change events"). */
const eventSchema = z.object({
  'detail-type': z.literal('ECS Task State Change'),
  detail: z.object({
    taskArn: z.string(),
    lastStatus: z.literal('STOPPED'),
    startedBy: z.string(),
    stopCode: z.string().optional(),
    stoppedReason: z.string().optional(),
    containers: z
      .array(z.object({ name: z.string(), exitCode: z.int(), reason: z.string() }).partial())
      .optional()
      .catch(undefined),
    executionStoppedAt: time,
    stoppedAt: time,
  }),
});

/** The stopped tasks that a batch of EventBridge events reports. */
export const stoppedTasksIn = (batch: unknown): TaskView[] =>
  eventsIn(batch, eventSchema).map(({ detail }) => {
    const { startedBy: _startedBy, containers: _containers, executionStoppedAt, stoppedAt, ...task } = detail;
    const tenantId = tenantOfTask(detail);
    return {
      ...task,
      stoppedReason: stopReasonOf(detail),
      desiredStatus: 'STOPPED',
      stoppedAt: executionStoppedAt ?? stoppedAt,
      tenantId,
    };
  });

/** After this time the tenant's regular check has seen the stopped task. */
const recentMs = 2 * healthyCheckMs;

/**
 * Finds members whose task has stopped without an event, and has their tenants checked at once. During a disruption
 * of EventBridge, an event can be up to 24 hours late (EventBridge user guide, "Event delivery from AWS services"). If
 * all members of a tenant stop, no nanny is left to report it either.
 * @returns the ids of those tenants
 */
export async function sweepStoppedTasks(deps: Deps): Promise<string[]> {
  const since = deps.clock.now().getTime() - recentMs;
  const stopped = await deps.runtime.listStopped(deps.cell).catch((error: unknown) => {
    // While ECS cannot be read, no new member can join either. That is reported here, because a repair would notice it
    // only after it has launched a member.
    deps.metrics.fleet({ Blocked: 1 });
    deps.log.warn(`Blocked: stopped tasks cannot be listed: ${messageOf(error)}`, {});
    throw error;
  });
  const recent = stopped.filter(({ stoppedAt = 0, isWorker }) => stoppedAt > since && !isWorker);
  const unnoticed: string[] = [];
  await forEachTenant(deps, recent, async (tenant, tasks) => {
    const { saved } = await updateTenant(deps, tenant, (stored) => withStoppedTasks(stored, tasks));
    if (!saved) return;
    await dispatch(deps, tenant, deps.clock.now(), { kind: 'wanted', controller: 'sweep' });
    unnoticed.push(tenant.tenantId);
  });
  return unnoticed;
}
