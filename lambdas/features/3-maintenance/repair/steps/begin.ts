import { hasActivity } from '../../../../engine/activity-of.ts';
import type { Ids } from '../../../../engine/ports/clock.ts';
import type { Handlers } from '../../../../engine/step-handler.ts';
import { withNewRepair } from '../changes.ts';

/**
 * Records that a repair begins, which makes the remediate function responsible for the tenant. That function creates the
 * repair's operation when it starts to work.
 */
export function beginRepairHandlers(deps: { readonly ids: Pick<Ids, 'ulid'> }) {
  return {
    async 'begin-remediation'(step, { now }) {
      return {
        event: 'decided',
        message: `Unhealthy: ${step.reason}. Starting a repair.`,
        recordsWhatExists: true,
        mutate(tenant) {
          if (tenant.remediation !== undefined || hasActivity(tenant, 'deleting', 'moved', 'vacating'))
            return undefined;
          const [operationId, since] = [deps.ids.ulid(), now.toISOString()];
          return withNewRepair(tenant, { operationId, kind: 'remediate', since, reason: step.reason });
        },
      };
    },
  } satisfies Handlers;
}
