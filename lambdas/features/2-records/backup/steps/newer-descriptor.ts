import { ControlPlaneError } from '../../../../../contracts/lib/errors.ts';
import type { Log } from '../../../../../contracts/lib/log.ts';
import type { Descriptors } from '../../../../engine/ports/buckets.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { type Descriptor, newerThan } from '../descriptor.ts';

/** The wait for S3 is short, because members must start and certificates must be revoked even while S3 is down. */
const waitMs = 1_000;

/**
 * Returns the tenant's descriptor, the copy of its record in S3, only if the record in the table has been restored to an
 * earlier time. The descriptor then holds the revocations and CA rotations that the record has forgotten, because none of
 * them is reported as done before the descriptor is written.
 */
export async function readNewerDescriptor(
  { descriptors, log }: { readonly descriptors: Pick<Descriptors, 'get'>; readonly log: Log },
  tenant: TenantRecord,
): Promise<Descriptor | undefined> {
  const { tenantId } = tenant;
  try {
    return newerThan(tenant, (await descriptors.get(tenantId, waitMs))?.descriptor);
  } catch (error) {
    if (!(error instanceof ControlPlaneError)) throw error;
    log.warn(`The descriptor was not checked: ${error.message}`, { tenantId });
    return undefined;
  }
}
