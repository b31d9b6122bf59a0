// Ends the wait of a CA rotation for its clients before the old certificates have expired.

import { ApiError } from '../../../../api-kit/problem.ts';
import { requireAccepted } from '../../../../api-kit/refusals.ts';
import type { ClientRecord, Rollover } from '../../../../model/record/certificates.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { listed } from '../ca.ts';
import { userArgument } from '../client-user.ts';
import { usersOfOldCaOnly } from '../old-clients.ts';

/**
 * The rotation, ready to test the connected clients and then to drop the old CA.
 * @param clients the unexpired certificates of both CAs
 * @param lostUntil set if `clients` may be incomplete
 * @throws ApiError
 */
export function finishedRollover(
  tenant: TenantRecord,
  { clients, lostUntil }: { readonly clients: readonly ClientRecord[]; readonly lostUntil: string | null },
  now: Date,
): Rollover {
  requireAccepted(tenant, 'finishRotation');
  const [{ tenantId }, pki] = [tenant, tenant.pki!];
  const { refusal: rejected, ...rollover } = pki.rollover as Extract<Rollover, { phase: 'grace' }>;
  if (lostUntil !== null || pki.clientsUntil === undefined) {
    throw new ApiError(
      'conflict',
      `The list of certificates of "${tenantId}" is incomplete, so it is unknown which clients need the old CA. The rotation continues by itself on ${rollover.until}.`,
    );
  }
  const users = usersOfOldCaOnly(pki, clients, now);
  if (users[0] !== undefined) {
    const user = `--user ${userArgument(users[0])}`;
    throw new ApiError(
      'conflict',
      `These users of "${tenantId}" have certificates only from the old CA, and would be locked out: ${listed(users)}. ` +
        `Give each a new certificate with "nanny cert issue ${tenantId} ${user} --ttl <time> --out <directory>", or revoke those that are no longer used: nanny cert revoke ${tenantId} ${user}`,
    );
  }
  const at = now.toISOString();
  return { ...rollover, until: at, ...(rejected && { refusal: { ...rejected, next: at } }) };
}
