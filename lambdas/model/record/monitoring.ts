import * as z from 'zod';
import { isoTimeSchema } from '../../../contracts/spec/names.ts';
import { without } from '../part.ts';

/** The last synchronization of the tenant's CloudWatch alarms. */
export const alarmsSchema = z.strictObject({
  /** Their inputs at that time (`alarmKey` in alarms.ts). */
  key: z.string(),
  at: isoTimeSchema,
  /** A hash of the deployment's tags that they have. */
  tags: z.int().optional(),
  /** The kinds of those that were in the state ALARM. */
  firing: z.array(z.string().max(32)).max(16).optional(),
});

/** Forgets the last synchronization, so that the next health check of the tenant requests a new one. */
export const withAlarmsUnknown = <T extends { readonly alarms?: unknown }>(tenant: T): T =>
  without(tenant, 'alarms');
