import * as z from 'zod';
import { discardedSchema } from '../../../contracts/api/restore/discarded.ts';
import { isoTimeSchema, memberNameSchema } from '../../../contracts/spec/names.ts';
import { largeLeaseSchema } from '../../../contracts/wire/large-lease.ts';
import { refusedClientSchema } from '../../../contracts/wire/refused-clients.ts';
import { writerOf } from '../part.ts';
import { type MemoryKill, memoryKillSchema } from './memory-kill.ts';

export const mostLosses = 3;

/** Acknowledged writes that a recovery has lost, or may have lost. */
export const writeLossSchema = z.strictObject({
  /** The number of the incarnation that lacks them. */
  id: z.int().min(1),
  discarded: discardedSchema,
});

export type WriteLoss = z.infer<typeof writeLossSchema>;

export const healthSchema = z.strictObject({
  /** When a reconcile last observed any member. The conditions date from then. Absent until then. */
  seenAt: isoTimeSchema.optional(),
  /** Since when S8 counts the tenant as unhealthy in its cell. Cleared when it is healthy and its repair has ended. */
  unhealthySince: isoTimeSchema.optional(),
  /** Since when the tenant has not been available. A planned outage is not reported to the alarm before `quietUntil`. */
  outage: z.strictObject({ since: isoTimeSchema, quietUntil: isoTimeSchema.optional() }).optional(),
  /** When `Ready` became `Unknown` for a minute or more. Cleared when the tenant has served for a few minutes. */
  unconfirmedSince: isoTimeSchema.optional(),
  /** The last member that was killed for lack of memory. */
  memoryKill: memoryKillSchema.optional(),
  /** When a health check last found each member stalled (quorum/stall.ts), until the member is healthy again. */
  stalledAt: z.record(memberNameSchema, isoTimeSchema).optional(),
  /** As the leader has last reported it. */
  largeLease: largeLeaseSchema.optional(),
  /** Newest first. Expired entries stay until the next health check. */
  refusedClients: z.array(refusedClientSchema).optional(),
  /** The losses that no operator has acknowledged yet, oldest first. */
  losses: z.array(writeLossSchema).max(mostLosses).optional(),
});

type WithHealth = { readonly health?: z.infer<typeof healthSchema> | undefined };

export const withHealthState = writerOf('health', healthSchema);

/** The tenant counts as healthy in its cell again. */
export const asHealthy = <T extends WithHealth>(tenant: T): T =>
  withHealthState(tenant, { unhealthySince: undefined });

export const asUnhealthy = <T extends WithHealth>(tenant: T, unhealthySince: string): T =>
  withHealthState(tenant, { unhealthySince });

/** Keeps the later of two kills. */
export const withMemoryKill = <T extends WithHealth>(tenant: T, memoryKill: MemoryKill | undefined): T =>
  memoryKill && memoryKill.at > (tenant.health?.memoryKill?.at ?? '')
    ? withHealthState(tenant, { memoryKill })
    : tenant;
