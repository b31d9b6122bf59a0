import * as z from 'zod';
import { etcdIdSchema } from '../../spec/names.ts';

export const identityLimits = { members: 9, urlLength: 100, samples: 4 } as const;

/**
 * The source's members and data at its last check, by which it is recognized later. A cluster ID is not enough for
 * that, because clusters with equal peer URLs have equal IDs.
 */
export const sourceIdentitySchema = z.strictObject({
  /** Every member that etcd lists, whether or not it answered. */
  members: z
    .array(
      z.strictObject({
        id: etcdIdSchema,
        isLearner: z.boolean(),
        url: z.string().max(identityLimits.urlLength).optional(),
      }),
    )
    .max(identityLimits.members),
  /** HashKV at `revision`, which can be compared until the next compaction. */
  revision: z.int().min(1),
  compactRevision: z.int().min(0),
  hash: z.int().min(0),
  /** Digests of the entries of a few keys. These entries outlast a compaction unless their keys change. */
  samples: z.array(z.strictObject({ revision: z.int(), digest: z.int() })).max(identityLimits.samples),
});

export type SourceIdentity = z.infer<typeof sourceIdentitySchema>;
