// A fingerprint summarizes the data of an etcd cluster. A migration compares that of each new member with the source's.

import * as z from 'zod';
import { leaseSummarySchema } from '../../wire/admin.ts';
import { plural } from '../amounts.ts';

/** The state of the source when it was copied. Every member of the tenant must report the same. */
export const fingerprintSchema = z.strictObject({
  revision: z.int().min(1),
  /** HashKV at `revision`. It is comparable only at the same `compactRevision`, which is 0 before the first compaction. */
  hash: z.int().min(0),
  compactRevision: z.int().min(0),
  leases: leaseSummarySchema,
  authRevision: z.int().min(0),
});

export type Fingerprint = z.infer<typeof fingerprintSchema>;

/** The first difference, as the end of a sentence about the cluster that was found. Undefined if there is none. */
export function differenceOf(found: Fingerprint, expected: Fingerprint): string | undefined {
  if (found.revision !== expected.revision)
    return `is at revision ${found.revision} instead of ${expected.revision}`;
  if (found.compactRevision !== expected.compactRevision)
    return `is compacted at revision ${found.compactRevision} instead of ${expected.compactRevision}`;
  if (found.hash !== expected.hash) return `has the hash ${found.hash} instead of ${expected.hash}`;
  if (found.leases.count !== expected.leases.count)
    return `has ${plural(found.leases.count, 'lease')} instead of ${expected.leases.count}`;
  if (found.leases.digest !== expected.leases.digest) return 'has leases with other IDs';
  return found.authRevision === expected.authRevision
    ? undefined
    : `has other users, roles or passwords (auth revision ${found.authRevision} instead of ${expected.authRevision})`;
}

export const describeFingerprint = ({ revision, hash, leases, authRevision }: Fingerprint): string =>
  `revision ${revision}, hash ${hash}, ${plural(leases.count, 'lease')}, auth revision ${authRevision}`;
