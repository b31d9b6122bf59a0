import * as z from 'zod';
import { isoTimeSchema } from '../../../contracts/spec/names.ts';
import { writerOf } from '../../lib/part.ts';
import { type MemoryKill, memoryKillSchema } from './memory-kill.ts';

export const healthSchema = z.strictObject({
  /** When a reconcile last observed any member. The conditions date from then. Absent in older records. */
  seenAt: isoTimeSchema.optional(),
  /** Since when S8 counts the tenant as unhealthy in its cell. Cleared when it is healthy and its repair has ended. */
  unhealthySince: isoTimeSchema.optional(),
  /** Since when the tenant has not been available. A planned outage is not reported to the alarm before `quietUntil`. */
  outage: z.strictObject({ since: isoTimeSchema, quietUntil: isoTimeSchema.optional() }).optional(),
  /** The last member that was killed for lack of memory. */
  memoryKill: memoryKillSchema.optional(),
});

type WithHealth = { readonly health?: z.infer<typeof healthSchema> | undefined };

export const withHealthState = writerOf('health', healthSchema);

/** The tenant counts as healthy in its cell again. */
export const asHealthy = <T extends WithHealth>(tenant: T): T =>
  withHealthState(tenant, { unhealthySince: undefined });

/** Keeps the later of two kills. */
export const withMemoryKill = <T extends WithHealth>(tenant: T, memoryKill: MemoryKill | undefined): T =>
  memoryKill && memoryKill.at > (tenant.health?.memoryKill?.at ?? '')
    ? withHealthState(tenant, { memoryKill })
    : tenant;
