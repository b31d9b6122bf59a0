import { whyBlocked } from '../features/monitoring/blocked.ts';
import { isDown, metricsInReconcile } from '../features/monitoring/metrics.ts';
import type { TenantRecord } from '../model/tenant.ts';
import type { Observation } from '../observe/observation.ts';
import type { ReconcileDeps } from './deps.ts';
import type { Decision } from './step.ts';

/** Publishes metrics about the tenant during one reconcile. */
export interface Monitor {
  observed(tenant: TenantRecord, observation: Observation): void;
  planned(tenant: TenantRecord, observation: Observation, decision: Decision): void;
  /** The longest delay before the next reconcile that leaves no gap in the metrics. */
  maxDelaySeconds(): number;
}

/** The alarms for blocked work and for stopped writes need a data point every minute. */
const alarmRetrySeconds = 45;

/** Publishes the tenant's metrics and the `Blocked` metric, each at most once per reconcile. */
export function createMonitor({ metrics, log, clock }: ReconcileDeps): Monitor {
  let isPublished = false;
  let isBlocked = false;
  let wasDown = (): boolean => false;
  return {
    observed(tenant, observation) {
      if (!isPublished)
        metrics?.tenant(tenant.tenantId, metricsInReconcile(tenant, observation, clock.now()));
      isPublished = true;
      wasDown = () => isDown(tenant, observation, clock.now());
    },
    planned(tenant, observation, decision) {
      const obstacle = whyBlocked(tenant, observation, decision, clock.now());
      if (obstacle === undefined || isBlocked) return;
      isBlocked = true;
      metrics?.fleet({ Blocked: 1 });
      log.warn(`Blocked: ${obstacle}`, { tenantId: tenant.tenantId });
    },
    maxDelaySeconds: () => (isBlocked || wasDown() ? alarmRetrySeconds : Number.POSITIVE_INFINITY),
  };
}

export const silentMonitor: Monitor = {
  observed: () => undefined,
  planned: () => undefined,
  maxDelaySeconds: () => Number.POSITIVE_INFINITY,
};
