import { dispatch } from '../engine/dispatch.ts';
import type { Observation } from '../engine/observe/observation.ts';
import type { Decision } from '../engine/step.ts';
import { withConsistencySeen } from '../features/1-cluster/consistency/observe.ts';
import {
  hasJustReturned,
  isDown,
  msUntilReported,
  withAvailability,
} from '../features/1-cluster/health/outage.ts';
import { alarmsAreDue } from '../features/5-oversight/monitoring/alarms.ts';
import { whyBlocked } from '../features/5-oversight/monitoring/blocked.ts';
import { logHealth } from '../features/5-oversight/monitoring/health-log.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import type { ReconcileDeps } from './deps.ts';
import type { HeldTenant } from './lease.ts';
import { publishTenantMetrics } from './publish-metrics.ts';

/** Reports what one reconcile observes: in the tenant's record, and as metrics. */
export interface Monitor {
  /** @returns the record with the observation applied; undefined if another writer has changed it meanwhile */
  observed(
    tenant: TenantRecord,
    observation: Observation,
    pass: { readonly held: HeldTenant },
  ): Promise<TenantRecord | undefined>;
  planned(tenant: TenantRecord, observation: Observation, decision: Decision): void;
  /** The longest delay before the next reconcile that leaves no gap in the metrics. */
  maxDelaySeconds(): number;
}

/** The alarms for blocked work and for stopped writes need a data point every minute. */
const alarmRetrySeconds = 45;

/**
 * Keeps `Ready` current in every activity, including those that the sweep does not observe. Publishes the tenant's
 * metrics once per reconcile and when an outage begins to count, and the `Blocked` metric at most once.
 */
export function createMonitor(deps: ReconcileDeps): Monitor {
  const { metrics, log, clock } = deps;
  let last: TenantRecord | undefined;
  let publishedAs: 'down' | 'returning' | 'up' | undefined;
  let isBlocked = false;

  async function publish(tenant: TenantRecord, observation: Observation, now: Date): Promise<void> {
    const isNowDown = isDown(tenant, now);
    const state = isNowDown ? 'down' : hasJustReturned(tenant, now) ? 'returning' : 'up';
    if (publishedAs === state) return;
    publishedAs = state;
    if (metrics) publishTenantMetrics(metrics, tenant, observation, now);
    logHealth(log, tenant);
    // The sweep creates the alarms, and it may not have seen a new or a woken tenant yet.
    if (isNowDown && alarmsAreDue(tenant, now))
      await dispatch(deps, tenant, now, { kind: 'wanted', controller: 'alarms' });
  }

  return {
    async observed(before, observation, { held }) {
      const now = clock.now();
      const apply = (tenant: TenantRecord): TenantRecord =>
        withAvailability(withConsistencySeen(tenant, observation, now), observation, now);
      last = apply(before);
      await publish(last, observation, now);
      if (last === before) return before;
      const isSameCluster = ({ incarnation }: TenantRecord) =>
        incarnation.number === before.incarnation.number;
      let applied = before;
      const isSaved = await held.save((stored) => {
        applied = stored;
        return isSameCluster(stored) ? apply(stored) : undefined;
      });
      return isSaved && applied === before ? held.tenant() : undefined;
    },
    planned(tenant, observation, decision) {
      const obstacle = whyBlocked(tenant, observation, decision);
      if (obstacle === undefined || isBlocked) return;
      isBlocked = true;
      metrics?.fleet({ Blocked: 1 });
      log.warn(`Blocked: ${obstacle}`, { tenantId: tenant.tenantId });
    },
    maxDelaySeconds() {
      const waitMs = last && msUntilReported(last, clock.now());
      if (waitMs) return Math.min(alarmRetrySeconds, Math.ceil(waitMs / 1_000));
      return isBlocked || waitMs === 0 ? alarmRetrySeconds : Number.POSITIVE_INFINITY;
    },
  };
}

export const silentMonitor: Monitor = {
  observed: async (tenant) => tenant,
  planned: () => undefined,
  maxDelaySeconds: () => Number.POSITIVE_INFINITY,
};
