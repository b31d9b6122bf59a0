import * as z from 'zod';
import { adjustmentsSchema } from '../../../../contracts/api/requests/adjustments.ts';
import { isoTimeSchema } from '../../../../contracts/spec/names.ts';
import { tenantAnswerSchema } from '../../../api-kit/schemas.ts';

export const effectSchema = z.strictObject({
  code: z.enum(['opens-access', 'removes-access', 'loses-data', 'interrupts-clients', 'raises-price']),
  message: z.string(),
  needsConfirmation: z
    .boolean()
    .describe('Whether it opens access to everyone, takes access away, or loses data or backups.'),
});

export type Effect = z.infer<typeof effectSchema>;

const fieldChangeSchema = z.strictObject({
  field: z.string(),
  from: z.unknown().optional().describe('Absent for a new tenant, and null if the field has no value.'),
  to: z.unknown(),
  when: z
    .enum(['now', 'operation', 'window', 'wake'])
    .describe(
      'At once, during an operation on the members, in the maintenance window, or when the tenant wakes.',
    ),
  adopted: z
    .array(z.string())
    .optional()
    .describe('With `users`: the existing users that a declaration lists for the first time.'),
  notBefore: isoTimeSchema.optional().describe('With `window`: when it opens.'),
});

export type FieldChange = z.infer<typeof fieldChangeSchema>;

export const planSchema = z.strictObject({
  action: z.enum(['create', 'change', 'none']),
  changes: z.array(fieldChangeSchema),
  kept: z
    .array(
      z.strictObject({
        field: z.string(),
        declared: z.unknown(),
        value: z.unknown(),
        cause: z.enum([...adjustmentsSchema.shape.size.unwrap().shape.cause.options, 'user']),
      }),
    )
    .describe('The declared fields that keep the value that the control plane has chosen since.'),
  effects: z.array(effectSchema),
  requests: z
    .array(z.strictObject({ spec: z.record(z.string(), z.unknown()), ifPlan: z.string() }))
    .describe(
      'What to send, each after the operation of the previous one has ended. Send `labelChanges` or `users` with the first.',
    ),
});

export type Plan = z.infer<typeof planSchema>;

export const ifPlanQuery = z.strictObject({
  ifPlan: z
    .string()
    .regex(/^(harmless|none|[0-9a-f]{32})$/, 'must be "harmless", "none" or the ifPlan of a plan')
    .optional()
    .describe(
      'Refuses the request unless it has the changes and effects of this plan. `harmless` stands for every plan that needs no confirmation, and `none` for one that changes nothing.',
    ),
});

export const changedTenantSchema = tenantAnswerSchema.extend({ effects: z.array(effectSchema) });
