import { ControlPlaneError } from '../../../contracts/lib/errors.ts';
import type { Mutation } from '../model/tenant.ts';
import { closedZoneOf } from '../model/zone-closure.ts';
import type { FleetStore } from '../ports.ts';

/**
 * Reads the deployment's closed zone.
 * @returns the change that copies it into a tenant's record. If it cannot be read, the record keeps its copy.
 */
export async function readClosedZone(store: Pick<FleetStore, 'getZoneClosure'>): Promise<Mutation> {
  try {
    const closedZone = closedZoneOf(await store.getZoneClosure());
    return ({ closedZone: before, ...tenant }) =>
      before?.zone === closedZone?.zone && before?.evacuate === closedZone?.evacuate
        ? undefined
        : { ...tenant, ...(closedZone && { closedZone }) };
  } catch (error) {
    if (!(error instanceof ControlPlaneError)) throw error;
    return () => undefined;
  }
}
