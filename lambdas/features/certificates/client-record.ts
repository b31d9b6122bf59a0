import * as z from 'zod';
import {
  isoTimeSchema,
  serialNumberSchema,
  tenantIdSchema,
  ulidSchema,
} from '../../../contracts/spec/names.ts';

/** A client certificate that was issued, or accepted from another tenant. Neither it nor its key is stored. */
export const clientRecordSchema = z.strictObject({
  tenantId: tenantIdSchema,
  /** `idOf` the tenant. A deleted tenant with the same name had a different CA. */
  id: ulidSchema,
  serialNumber: serialNumberSchema,
  /** The fingerprint of the tenant's CA that signed it. Absent in older records. */
  issuer: z.string().optional(),
  user: z.string(),
  issuedAt: isoTimeSchema,
  notAfter: isoTimeSchema,
  /** ARN of the caller. */
  requestedBy: z.string(),
  /** The certificate has no common name. Absent in older records. */
  commonName: z.literal(false).optional(),
  /** Its expiry causes no warning. */
  dismissed: z.literal(true).optional(),
});
export type ClientRecord = z.infer<typeof clientRecordSchema>;
