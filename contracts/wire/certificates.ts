import * as z from 'zod';
import { fnv1a } from '../lib/fnv1a.ts';
import { serialNumberSchema } from '../spec/names.ts';

/** The CA that must sign a member's certificates, and all CAs that etcd must trust, as fingerprints. */
export const renewOrderSchema = z.strictObject({ issuer: z.string(), trusted: z.array(z.string()).min(1) });

export type RenewOrder = z.infer<typeof renewOrderSchema>;

/** Revoked client certificates. A nanny adds them to those that it has. */
export const revocationListSchema = z.strictObject({
  number: z.int().min(1),
  serialNumbers: z.array(serialNumberSchema),
});

export type RevocationList = z.infer<typeof revocationListSchema>;

/** Identifies a list by its content. */
export const digestOf = ({ serialNumbers }: Pick<RevocationList, 'serialNumbers'>): number =>
  fnv1a(serialNumbers.toSorted().join());
