import * as z from 'zod';

/**
 * For every user but root, a put with a lease checks the permission for each key of that lease, in the loop that applies
 * all writes (`checkLeasePuts` in etcd's server/etcdserver/apply/auth.go, etcd#15993). From this many keys on, that takes
 * milliseconds.
 */
export const largeLeaseKeys = 5_000;

export const largeLeaseSchema = z.strictObject({
  /** Hexadecimal, as etcdctl takes it. */
  id: z.string(),
  /** Rounded down to its first digit, so that a growing lease causes few reports. */
  keys: z.int(),
});
export type LargeLease = z.infer<typeof largeLeaseSchema>;
