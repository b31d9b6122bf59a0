import * as z from 'zod';
import { isoTimeSchema, zoneNameSchema } from '../../contracts/spec/names.ts';

/** The deployment's one closed Availability Zone. Clusters need two zones, so a second one is never closed. */
export const zoneClosureSchema = z.strictObject({
  recordVersion: z.int().min(1),
  zone: zoneNameSchema,
  /**
   * - `outage`: ECS has confirmed a storm of failures in the zone. New members avoid it, and stopped ones are replaced
   *   in the other zones without a hold.
   * - `evacuating`: ordered by an operator. Unreachable and healthy members leave the zone too.
   * - `open`: the zone was closed earlier. Failures from before `since` do not close it again.
   */
  state: z.enum(['outage', 'evacuating', 'open']),
  since: isoTimeSchema,
  by: z.string(),
  reason: z.string(),
  /** When an outage ends by itself. It is postponed while repairs are queued. */
  until: isoTimeSchema.optional(),
});

export type ZoneClosure = z.infer<typeof zoneClosureSchema>;

/** The copy of the closure in a tenant's record, where plans and safety rules find it. */
export const closedZoneSchema = z.strictObject({
  zone: zoneNameSchema,
  evacuate: z.literal(true).optional(),
});
export type ClosedZone = z.infer<typeof closedZoneSchema>;

export const closedZoneOf = (closure: ZoneClosure | undefined): ClosedZone | undefined =>
  closure === undefined || closure.state === 'open'
    ? undefined
    : { zone: closure.zone, ...(closure.state === 'evacuating' && { evacuate: true as const }) };

/** The one zone in which a tenant's members have failed or are out of service. */
export const failedZoneSchema = z.strictObject({
  zone: zoneNameSchema,
  /** ECS has stopped their tasks. */
  confirmed: z.boolean(),
  /** They were taken out of service for being slow, and still vote. */
  isOnlySlow: z.literal(true).optional(),
});
export type FailedZone = z.infer<typeof failedZoneSchema>;

/**
 * Whether the closed zone accounts for a tenant's failure. Such a failure does not count towards a storm, in which so
 * many tenants fail at once that rule S8 distrusts the detection and suspends repairs.
 */
export const isExplained = (failed: FailedZone | undefined, closed: ClosedZone | undefined): boolean =>
  failed !== undefined && failed.zone === closed?.zone && (failed.confirmed || closed.evacuate === true);
