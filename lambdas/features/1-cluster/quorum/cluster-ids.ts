import type { Observation } from '../../../engine/observe/observation.ts';
import { wantedMembers } from '../../../model/members.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

/**
 * The cluster IDs that the current members report, and the one on record. More than one means a split brain (safety
 * rule S9). Members of another incarnation (generation) of the cluster are expected to have another ID, and do not
 * count.
 */
export function clusterIdsSeen(tenant: TenantRecord, observation: Observation): Set<string> {
  const ids = new Set<string>();
  if (tenant.incarnation.state === 'formed') ids.add(tenant.incarnation.clusterId);
  for (const member of wantedMembers(tenant)) {
    const nanny = observation.nannies[member.name];
    if (!nanny?.reachable || nanny.status.incarnation !== tenant.incarnation.number) continue;
    if (nanny.status.self) ids.add(nanny.status.self.clusterId);
    if (nanny.status.view) ids.add(nanny.status.view.clusterId);
  }
  return ids;
}
