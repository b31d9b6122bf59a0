import * as z from 'zod';
import { isoTimeSchema, memberNameSchema, ulidSchema } from '../../../contracts/spec/names.ts';
import { backupsSchema, holderSchema } from '../../model/record/backup.ts';
import { pkiSchema } from '../../model/record/certificates.ts';
import { backoffSchema, scheduleSchema } from '../../model/record/engine.ts';
import { deferredOperationSchema, operationRefSchema } from '../../model/record/operations.ts';
import { remediationSchema } from '../../model/record/repair.ts';
import { restoreSourceSchema } from '../../model/record/restore-source.ts';
import { tenantRecordSchema } from '../../model/record/tenant.ts';

/** What is read of a recovery that release 0.2 or earlier has decided. */
const recoverySchema = z.looseObject({
  incarnation: z.int().min(1),
  mustBeApproved: z.boolean(),
  heldInStorm: z.boolean().optional(),
  source: restoreSourceSchema.optional(),
});

/** The fields that the handover has replaced. */
const replacedFields = {
  remediation: remediationSchema
    .extend({
      recovery: recoverySchema.optional(),
      approved: z.boolean().optional(),
      reseedFailed: z.array(memberNameSchema).optional(),
    })
    .optional(),
  question: z.strictObject({ text: z.string(), approved: z.literal(true).optional() }).optional(),
  hibernation: z
    .strictObject({
      operationId: z.string(),
      incarnation: z.int().min(1),
      member: memberNameSchema,
      backupId: z.string(),
      key: z.string(),
      startedAt: isoTimeSchema,
      source: restoreSourceSchema.optional(),
    })
    .optional(),
};

/** The required fields that a stored record may lack. */
const addedFields = {
  id: ulidSchema.optional(),
  operation: operationRefSchema.partial({ since: true }).optional(),
  deferred: z.array(deferredOperationSchema.partial({ since: true })).optional(),
  pki: pkiSchema.partial({ validFrom: true, validUntil: true }).optional(),
  schedule: scheduleSchema.extend({ backoff: backoffSchema.partial({ since: true }).optional() }),
  backups: backupsSchema.extend({ holder: holderSchema.partial({ from: true }).optional() }).optional(),
};

/** A record as any release has stored it, in today's layout. */
export const storedRecordSchema = tenantRecordSchema.extend({ ...addedFields, ...replacedFields });

export type StoredRecord = z.infer<typeof storedRecordSchema>;

/** A stored record that has all required fields. */
export type CompletedRecord = z.infer<typeof tenantRecordSchema> &
  Pick<StoredRecord, keyof typeof replacedFields>;
