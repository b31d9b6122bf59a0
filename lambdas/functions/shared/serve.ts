import { serveQueue } from '../../engine/queue.ts';
import type { Controller, ReconcileDeps } from '../../reconciler/controller.ts';
import { deadlineOf, type InvocationContext } from '../../reconciler/invocation.ts';
import { reconcile } from '../../reconciler/reconcile.ts';

/** The handler of a function that reconciles the tenants which its queue names. */
export const serve =
  (deps: ReconcileDeps, controller: Controller) => (event: unknown, context: InvocationContext) =>
    serveQueue(event, deps.log, (tenantId) =>
      reconcile(deps, controller, tenantId, deadlineOf(context, deps.clock)),
    );
