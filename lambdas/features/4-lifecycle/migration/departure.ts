// A move migrates a tenant to another cell or deployment. `departure` is the progress of that move in the record of the
// old tenant, whose cluster is fenced against writes meanwhile.

import { type Departure, describeDeparture } from '../../../../contracts/api/migration/departure.ts';
import { withConditionList, withPhaseOf, withPhaseOfHealth } from '../../../engine/phase.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { withOutage } from '../../1-cluster/health/outage.ts';

/** Records a stage of the tenant's move. In the phase `moved` nothing repairs, recovers or observes the cluster. */
export function withDeparture(before: TenantRecord, departure: Departure, now: Date): TenantRecord {
  const tenant = { ...before, departure };
  const since = now.toISOString();
  // The move was rolled back, so the tenant is observed and repaired again.
  if (departure.state === 'released') {
    const message = 'The move was rolled back, and the cluster has not been checked since.';
    const ready = { type: 'Ready', status: 'Unknown', reason: 'NotChecked', message, since } as const;
    const others = before.status.conditions.filter(({ type }) => type !== 'Ready');
    return withConditionList(withPhaseOfHealth(tenant, since), [ready, ...others]);
  }
  const reason = describeDeparture(departure);
  const ready = {
    type: 'Ready',
    status: 'False',
    reason: 'Moved',
    message: `The tenant ${reason}.`,
    since,
  } as const;
  // All other conditions are dropped. The result of the last test restore is kept, because it is not computed again.
  const proven = before.status.conditions.filter(({ type }) => type === 'BackupProven');
  return withOutage(withPhaseOf(tenant, 'moved', { since }, [ready, ...proven]), now);
}
