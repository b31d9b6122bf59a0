import * as z from 'zod';
import { isoTimeSchema } from '../../contracts/spec/names.ts';

/**
 * A change of a member's DNS record that has not succeeded yet. It is saved before Cloud Map is called and removed when
 * Cloud Map reports success. In between, the DNS record may or may not exist.
 */
export const dnsChangeSchema = z.strictObject({
  /** The Cloud Map operation in progress. Absent before Cloud Map has accepted a call, and after the operation failed. */
  operation: z.strictObject({ id: z.string(), acceptedAt: isoTimeSchema }).optional(),
  /** Why the previous attempt failed, in Cloud Map's words. */
  failure: z.string().max(1_000).optional(),
});

export type DnsChange = z.infer<typeof dnsChangeSchema>;

/** How a Cloud Map operation ended. */
export type DnsResult =
  | { readonly state: 'registered' | 'deregistered' }
  | { readonly state: 'failed'; readonly problem: string };
