import { ControlPlaneError } from '../../../contracts/lib/errors.ts';
import type { TenantRecord } from '../model/tenant.ts';
import { idOf } from '../model/tenant-identity.ts';
import type { Descriptors } from '../ports.ts';

/**
 * The last check before a cluster is replaced. If the table was restored to an earlier time and all members have
 * stopped since, only the descriptor in the bucket shows that the next incarnation has existed already.
 * @throws ControlPlaneError if the descriptor is of a later incarnation, or cannot be fetched
 */
export async function requireCurrentRecord(
  descriptors: Pick<Descriptors, 'get'>,
  tenant: TenantRecord,
): Promise<void> {
  const { tenantId, incarnation } = tenant;
  const described = (await descriptors.get(tenantId))?.descriptor?.tenant;
  if (described === undefined || idOf(described) !== idOf(tenant)) return;
  if (described.incarnation.number <= incarnation.number) return;
  throw new ControlPlaneError(
    'record-outdated',
    `The record is at incarnation ${incarnation.number}, but its descriptor in the bucket is at ${described.incarnation.number}, so nothing is replaced. Repair the record with "nanny rebuild ${tenantId}".`,
  );
}
