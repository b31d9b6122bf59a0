import { withReplaceRequests } from '../../../../model/record/membership.ts';
import { turnOf } from '../../../../model/record/repair.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import type { Health } from '../../../2-records/status/assess.ts';
import { withNewRepair, withTurnTaken } from '../changes.ts';
import type { Finding } from '../finding.ts';

/** Opens a repair for a finding. `remediate` is the stored name for a repair. */
export function withRepairFor(
  tenant: TenantRecord,
  finding: Finding,
  now: Date,
  operationId: string,
): TenantRecord {
  const since = now.toISOString();
  return withNewRepair(withReplaceRequests(tenant, finding.replace ?? {}), {
    ...{ operationId, kind: 'remediate', since, reason: finding.reason },
    ...(finding.quorumLost && { quorumLostSince: since }),
  });
}

/**
 * Repairs are rate-limited, so one may be waiting for its turn. This ends the wait when the turn has come, when the
 * repair has become urgent, or when the tenant has recovered by itself.
 */
export function withTurn(
  tenant: TenantRecord,
  finding: Finding | undefined,
  health: Health,
  now: Date,
): TenantRecord {
  const turnAt = turnOf(tenant);
  if (turnAt === undefined) return tenant;
  const hasRecovered = tenant.health?.unhealthySince !== undefined && health.phase === 'available';
  const isDue = Date.parse(turnAt) <= now.getTime() || finding?.urgency === 'urgent' || hasRecovered;
  return isDue ? withTurnTaken(tenant, now) : tenant;
}
