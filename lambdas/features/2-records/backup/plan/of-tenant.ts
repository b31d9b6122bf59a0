import type { Catalogue } from '../../../../../contracts/api/backups/catalogue.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { type Lived, reachOf } from '../catalogue/own.ts';
import { withDisputed } from './suspect.ts';

/**
 * Completes a *catalogue*, the list of the snapshots and deltas under a tenant's name, with the facts that only the
 * tenant's record has. The choice of a backup to restore and the retention of backups depend on them.
 * @param tenant the whole record, or only the parts that say which backups are the tenant's (`Lived`)
 */
export function ofTenant(catalogue: Catalogue, tenant: Lived | TenantRecord): Catalogue {
  // The member that uploads the changes to S3.
  const shippingMember = tenant.backups?.holder;
  return {
    ...catalogue,
    // While the members' data differs, the backups of members that may be wrong are marked as suspect, so that a restore
    // prefers others. Only a whole record, which has `members`, knows of such a dispute.
    ...('members' in tenant && { backups: withDisputed(tenant, catalogue.backups) }),
    // Incarnations (generations of the cluster) before this one belonged to a deleted tenant of the same name.
    first: tenant.firstIncarnation,
    // The first incarnation that may be restored. It is before `first` if the tenant was restored from that deleted one.
    reach: reachOf(tenant),
    // The periods in which the shipping member's clock was wrong. A restore to a time ignores the deltas' times in them.
    clockCorrections: tenant.backups?.clockCorrections,
    // Each gap says until when the revision before it was current.
    gaps: tenant.backups?.gaps,
    // An idle cluster uploads nothing, so only the record shows until when the last uploaded revision was current.
    ...(shippingMember && {
      current: {
        incarnation: shippingMember.incarnation,
        revision: shippingMember.shippedRevision,
        at: shippingMember.upToDateAt,
      },
    }),
  };
}
