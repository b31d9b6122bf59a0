import { handoverOf } from '../../../model/record/handover.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

/** A claim reserves an incarnation's number for one attempt to start it (docs/development/backup-format.md, "Claims"). */
export interface Claim {
  readonly incarnation: number;
  readonly attempt: string;
}

/** A tenant's name and its unique id. */
export interface Claimant {
  readonly tenantId: string;
  readonly id: string;
}

/** Outside `tenantPrefix`, which is all that a member's credentials can reach. */
export const claimsPrefix = 'claims/';

export const claimsOf = ({ tenantId, id }: Claimant): string => `${claimsPrefix}${tenantId}/${id}/`;

/**
 * Identifies the attempt to replace the cluster. It stays the same when a step is repeated. It differs if the table is
 * restored to an earlier time and the handover reaches its last stage again, because that stage then has a new start
 * time.
 */
export function attemptOf(tenant: TenantRecord): string | undefined {
  const handover = handoverOf(tenant);
  return handover && `${handover.id}@${handover.stage.since}`;
}
