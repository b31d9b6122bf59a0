// What the members' hashes say about which copy of the data is right, in a cluster whose members differ (dispute.ts).

import type { Observation } from '../../../../engine/observe/observation.ts';
import type { Dispute } from '../../../../model/record/consistency.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { areComparable, groupsOf, isConfirmed, verdictOf } from '../../../1-cluster/consistency/verdict.ts';
import type { QuorumView } from '../../../1-cluster/quorum/quorum-view.ts';
import { isRestartingForQuarantine } from './quarantine.ts';

/** The time that the members of a large database get to compute their hashes. */
export const hashingMs = 60_000;

export interface DisputedCluster {
  readonly tenant: TenantRecord;
  readonly observation: Observation;
  readonly now: Date;
  readonly view: QuorumView;
  readonly dispute: Dispute;
}

export interface Comparison {
  /** Undefined if the hashes do not show which members are right. */
  readonly trusted: Dispute['trusted'];
  /** The members that the result applies to. Those of them that are not trusted have the wrong data. */
  readonly judged: readonly string[];
}

/** The hashes, if every healthy voter has a comparable one. */
export function completeHashes({ tenant, observation, now, view }: DisputedCluster): Observation['hashes'] {
  const { hashes } = observation;
  if (hashes === undefined || isRestartingForQuarantine(tenant, observation, now)) return undefined;
  return view.healthy.every(({ name }) => name in hashes) && areComparable(hashes) ? hashes : undefined;
}

/** @returns undefined while hashes are missing, or a second round has yet to confirm that they differ */
export function comparisonOf(cluster: DisputedCluster): Comparison | undefined {
  const hashes = completeHashes(cluster);
  if (hashes && isConfirmed(cluster.dispute, hashes))
    return { trusted: verdictOf(cluster.tenant, hashes), judged: Object.keys(hashes) };
  return operatorsChoice(cluster);
}

/**
 * An operator has named the right member with `nanny trust`. After `hashingMs`, that choice applies even without complete
 * hashes. Members that have shown the same hash are trusted too, and all other healthy ones count as differing.
 */
function operatorsChoice({
  tenant,
  observation,
  now,
  view,
  dispute,
}: DisputedCluster): Comparison | undefined {
  const { trusted, rejected, chosenAt } = dispute;
  if (!trusted || !chosenAt || now.getTime() - Date.parse(chosenAt) < hashingMs) return undefined;
  if (isRestartingForQuarantine(tenant, observation, now)) return undefined;
  const hashes = observation.hashes ?? {};
  const withSameHash = groupsOf(hashes)
    .filter((group) => group.some((name) => trusted.members.includes(name)))
    .flat();
  const members = [...new Set([...trusted.members, ...withSameHash])].filter(
    (name) => !rejected?.includes(name),
  );
  return {
    trusted: { ...trusted, members },
    judged: [...Object.keys(hashes), ...view.healthy.map(({ name }) => name)],
  };
}
