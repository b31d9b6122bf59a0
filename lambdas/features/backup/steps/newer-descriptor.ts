import { ControlPlaneError } from '../../../../contracts/lib/errors.ts';
import type { Log } from '../../../../contracts/lib/log.ts';
import type { TenantRecord } from '../../../model/tenant.ts';
import type { Descriptors } from '../../../ports/index.ts';
import { type Descriptor, newerThan } from '../descriptor.ts';

/** Members must start and certificates must be revoked while S3 is down, so it is not waited for any longer. */
const waitMs = 1_000;

/**
 * The tenant's descriptor if the record has been restored to an earlier time. It holds the revocations and CA rotations
 * that the record has forgotten, because none of them is reported as done before the descriptor is written.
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
