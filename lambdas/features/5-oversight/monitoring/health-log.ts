import type { Log } from '../../../../contracts/lib/log.ts';
import { describeCondition } from '../../../model/record/condition.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

/** The `message` of the log lines from which the dashboards show the state of tenants. */
export const healthMessage = 'tenant health';

/** These conditions are often false or unknown for a tenant that needs no attention. */
const routine = ['UpToDate', 'SpreadOverZones'];

/** `severity` is 3 for an outage, 2 if the tenant's state is unknown, 1 for any other problem, and otherwise 0. */
export function logHealth(log: Log, tenant: TenantRecord): void {
  const { tenantId, cell, status, health, alarms, paused } = tenant;
  // `Ready: False` counts only during an outage, because a tenant may also be stopped on purpose.
  const failing = status.conditions.filter((condition) =>
    condition.type === 'Ready'
      ? condition.status === 'Unknown' || health?.outage !== undefined
      : condition.status === 'False' && !routine.includes(condition.type),
  );
  const isUnknown = failing.some(({ type }) => type === 'Ready');
  const firing = alarms?.firing ?? [];
  log.info(healthMessage, {
    tenantId,
    cell,
    severity: health?.outage ? 3 : isUnknown ? 2 : Math.min(1, failing.length + firing.length),
    phase: paused ? `${status.phase}, paused` : status.phase,
    alarms: firing.join(', ') || 'none',
    problems: failing.map(describeCondition).join(' ') || 'none',
  });
}
