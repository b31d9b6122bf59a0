import * as z from 'zod';
import { isoTimeSchema, tenantIdSchema } from '../../contracts/spec/names.ts';
import type { FailedZone } from './zone-closure.ts';

/** A tenant's reservation in its cell. */
export const cellReservationSchema = z.strictObject({
  /** The member count in the spec. During a replacement, one more member runs for a while. */
  members: z.int().min(0),
  /** When the reservation was made. A reservation without a tenant record is released after some time. */
  at: isoTimeSchema,
});
export type CellReservation = z.infer<typeof cellReservationSchema>;

/** A cell's reservations, by tenant. */
export const cellReservationsSchema = z.record(tenantIdSchema, cellReservationSchema);
export type CellReservations = Readonly<Record<string, CellReservation>>;

export interface CellLoad {
  readonly tenants: number;
  readonly members: number;
}

export const loadOf = (reservations: CellReservations): CellLoad => ({
  tenants: Object.keys(reservations).length,
  members: Object.values(reservations).reduce((sum, { members }) => sum + members, 0),
});

export interface UnhealthyTenant {
  readonly tenantId: string;
  /** When it became unhealthy, ISO. Tenants that are healthy again are not in the list. */
  readonly since: string;
  readonly failed?: FailedZone;
}
