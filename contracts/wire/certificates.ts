import * as z from 'zod';
import { serialNumberSchema } from '../spec/names.ts';

/** The CA that must sign a member's certificates, and all CAs that etcd must trust, as fingerprints. */
export const renewOrderSchema = z.strictObject({ issuer: z.string(), trusted: z.array(z.string()).min(1) });

export type RenewOrder = z.infer<typeof renewOrderSchema>;

/** Revoked client certificates that have not expired yet. Of two lists, the one with the higher number applies. */
export const revocationListSchema = z.strictObject({
  number: z.int().min(1),
  serialNumbers: z.array(serialNumberSchema),
});

export type RevocationList = z.infer<typeof revocationListSchema>;
