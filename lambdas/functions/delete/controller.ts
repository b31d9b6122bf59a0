import { TransientError } from '../../../contracts/lib/errors.ts';
import { createSources } from '../../engine/observe/sources.ts';
import type { Descriptors } from '../../engine/ports/buckets.ts';
import type { Volumes } from '../../engine/ports/tasks.ts';
import type { DeleteStep } from '../../engine/step-sets.ts';
import { removeDisksHandlers } from '../../features/1-cluster/disks/steps.ts';
import { type EndDeps, endHandlers } from '../../features/3-maintenance/membership/steps/end.ts';
import { planDelete } from '../../features/4-lifecycle/deletion/plan/remove.ts';
import { departureHandlers } from '../../features/4-lifecycle/migration/steps.ts';
import type { ControllerFor, ReconcileDeps } from '../../reconciler/controller.ts';
import { exclusiveAccess } from '../../reconciler/exclusive-access.ts';
import { createObserver, type Observer } from '../../reconciler/observe.ts';

export type DeleteWorkDeps = ReconcileDeps &
  EndDeps & {
    readonly volumes: Pick<Volumes, 'list' | 'remove'>;
    readonly descriptors: Pick<Descriptors, 'get'>;
  };

/** The controller of the delete function. It queries no nanny, because all members are removed whatever their state. */
export function deleteController(deps: DeleteWorkDeps): ControllerFor<DeleteStep> {
  return {
    name: 'delete',
    access: exclusiveAccess,
    plan: planDelete,
    observer: () => withDescriptor(deps, withDiskList(deps, createObserver(deps, { listTasks: () => true }))),
    handlers: {
      ...endHandlers(deps),
      ...departureHandlers(),
      ...removeDisksHandlers(deps),
    },
  };
}

/** The tenant's own tasks are stopped even if S3 does not answer, so the descriptor is not waited for any longer. */
const descriptorWaitMs = 3_000;

/** Adds whether the descriptor is of a later tenant. One read is enough, because none is created while the record exists. */
function withDescriptor({ descriptors, clock }: DeleteWorkDeps, observer: Observer): Observer {
  const sources = createSources(clock);
  let describedId: string | undefined;
  return {
    ...observer,
    async observe(tenant) {
      describedId ??= await sources.read('descriptor', async () => {
        const stored = await descriptors.get(tenant.tenantId, descriptorWaitMs);
        if (stored?.problem !== undefined) throw new TransientError(stored.problem);
        return (stored?.descriptor.tenant ?? tenant).id;
      });
      const seen = await observer.observe(tenant);
      if (describedId === undefined) return { ...seen, unread: { ...seen.unread, ...sources.unread() } };
      return describedId > tenant.id ? { ...seen, laterTenant: describedId } : seen;
    },
  };
}

/** Adds the tenant's disks to the observation, once no task is left that could have one. */
function withDiskList({ cell, volumes }: DeleteWorkDeps, observer: Observer): Observer {
  return {
    ...observer,
    async observe(tenant) {
      const observation = await observer.observe(tenant);
      const alive = Object.values(observation.tasks).some((task) => task.lastStatus !== 'STOPPED');
      return alive ? observation : { ...observation, disks: await volumes.list(cell, tenant.tenantId) };
    },
  };
}
