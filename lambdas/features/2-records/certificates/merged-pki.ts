import type { Pki } from '../../../model/record/certificates.ts';
import { trustsRetired } from './ca.ts';
import { withRevokedOf } from './revoked.ts';

/**
 * Merges two versions of a tenant's certificate state after its record was restored to an earlier time: that of the newer
 * descriptor (the record's copy in S3), and that of the record in the table, which may have changed since the restore.
 *
 * The revocations of both count. The CAs are those of the descriptor, unless the record has got a later CA and trusts
 * none that the descriptor has retired.
 * @returns `described` itself if the record has nothing to add
 */
export function mergedPki(described: Pki, inTable: Pki | undefined, now: Date): Pki {
  const hasLaterCa =
    inTable !== undefined && inTable.validFrom > described.validFrom && !trustsRetired(inTable, described);
  return hasLaterCa ? withRevokedOf(inTable, described, now) : withRevokedOf(described, inTable, now);
}
