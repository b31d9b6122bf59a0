import * as z from 'zod';
import { isoTimeSchema } from '../../../contracts/spec/names.ts';
import { writerOf } from '../part.ts';
import { type ClosedZone, closedZoneSchema, type FailedZone, failedZoneSchema } from '../zone-closure.ts';

export const zonesSchema = z.strictObject({
  /** No task could be started in this zone. Until the given time, a new incarnation places no member there. */
  bad: z.strictObject({ zone: z.string(), until: isoTimeSchema }).optional(),
  /** The deployment's closed zone, as the last reconcile has read it. No new member is placed there. */
  closed: closedZoneSchema.optional(),
  /** Where the tenant's members have failed, as noted in the cell's list of unhealthy tenants. */
  failed: failedZoneSchema.optional(),
  /** When the control plane last tried to spread the members evenly over the zones. */
  rebalanceTriedAt: isoTimeSchema.optional(),
});

type WithZones = { readonly zones?: z.infer<typeof zonesSchema> | undefined };

const withZones = writerOf('zones', zonesSchema);

/** Long enough for a cluster to form in the other zones. The spread is restored afterwards. */
const avoidMs = 10 * 60_000;

export const withBadZone = <T extends WithZones>(tenant: T, zone: string | undefined, now: Date): T =>
  zone === undefined
    ? tenant
    : withZones(tenant, { bad: { zone, until: new Date(now.getTime() + avoidMs).toISOString() } });

export const withoutBadZone = <T extends WithZones>(tenant: T): T => withZones(tenant, { bad: undefined });

export const withClosedZone = <T extends WithZones>(tenant: T, closed: ClosedZone | undefined): T =>
  withZones(tenant, { closed });

export const withFailedZone = <T extends WithZones>(tenant: T, failed: FailedZone | undefined): T =>
  withZones(tenant, { failed });

export const withRebalanceTried = <T extends WithZones>(tenant: T, now: Date): T =>
  withZones(tenant, { rebalanceTriedAt: now.toISOString() });
