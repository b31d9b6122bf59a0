import * as z from 'zod';
import { tenantIdSchema } from '../../../../contracts/spec/names.ts';

/** The API invokes the restore function of a cell with this event, because only functions in the cell reach its members. */
export const rebuildRequestSchema = z.strictObject({
  rebuild: z.strictObject({ tenantId: tenantIdSchema, dryRun: z.boolean(), requestedBy: z.string() }),
});
export type RebuildRequest = z.infer<typeof rebuildRequestSchema>['rebuild'];

export const rebuildReportSchema = z.strictObject({
  tenantId: tenantIdSchema,
  /** `differs`: a dry run has found something to repair. `conflict`: nothing is changed, and `actions` says what to do. */
  state: z.enum(['consistent', 'differs', 'repaired', 'conflict']),
  /** How the table differs from the bucket and from the running tasks. */
  differences: z.array(z.string()),
  /** What a rebuild cannot repair and an operator has to do. */
  actions: z.array(z.string()),
});
export type RebuildReport = z.infer<typeof rebuildReportSchema>;
