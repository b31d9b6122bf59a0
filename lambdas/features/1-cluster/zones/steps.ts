import { ControlPlaneError } from '../../../../contracts/lib/errors.ts';
import { isSameValue } from '../../../../contracts/lib/same-value.ts';
import type { FleetStore } from '../../../engine/ports/fleet.ts';
import type { Mutation } from '../../../model/record/tenant.ts';
import { withClosedZone } from '../../../model/record/zones.ts';
import { closedZoneOf } from '../../../model/zone-closure.ts';

/**
 * Reads the deployment's closed zone.
 * @returns the change that copies it into a tenant's record. If it cannot be read, the record keeps its copy.
 */
export async function readClosedZone(store: Pick<FleetStore, 'getZoneClosure'>): Promise<Mutation> {
  try {
    const closedZone = closedZoneOf(await store.getZoneClosure());
    return (tenant) =>
      isSameValue(tenant.zones?.closed, closedZone) ? undefined : withClosedZone(tenant, closedZone);
  } catch (error) {
    if (!(error instanceof ControlPlaneError)) throw error;
    return () => undefined;
  }
}
