// When the control plane compares the hashes of all voters. That is due after anything that may have damaged a member's
// data, and when a member has received its database from the leader. Such a copy is not independent: it is no second
// opinion in a later dispute. After a comparison with equal hashes, all voters count as independent again.

import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import type { QuorumView, Voter } from '../../quorum/quorum-view.ts';
import { agreementOf, isIndependent, isUnchecked } from '../lineage.ts';
import { revisionsOf } from '../observe.ts';

/** A member that takes longer than this to hash a revision has lost the request or will never finish. */
const longestHashMs = 30 * 60_000;

/** Compares all voters as soon as they are healthy, if one of them may be a copy, has crashed or has started unchecked. */
export function decideComparison(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  { voters, healthy, ambiguous }: QuorumView,
): Decision<'compare-members'> | undefined {
  const { dispute, comparing, retryAt } = tenant.consistency ?? {};
  if (dispute !== undefined || ambiguous !== undefined || healthy.length < voters.length) return undefined;
  const isDue = (voter: Voter): boolean =>
    !isIndependent(tenant, voter.name) ||
    isUnchecked(tenant, voter.name, observation) ||
    hasCrashedSinceAgreement(tenant, voter, now);
  if (!voters.some(isDue)) return undefined;
  if (retryAt !== undefined && now.getTime() < Date.parse(retryAt)) return undefined;
  // A comparison that is under way keeps its revision, or the members would have to start again.
  const isUnderWay = comparing !== undefined && now.getTime() - Date.parse(comparing.since) < longestHashMs;
  const revision = isUnderWay ? comparing.revision : Math.min(...revisionsOf(tenant, observation).values());
  return step({ kind: 'compare-members', members: voters.map(({ name }) => name), revision });
}

/** etcd may be back before any reconcile has seen it down. */
function hasCrashedSinceAgreement(tenant: TenantRecord, { seen }: Voter, now: Date): boolean {
  const agreed = agreementOf(tenant);
  if (agreed === undefined || seen?.lastExitAt === undefined) return false;
  const exitAt = Date.parse(seen.lastExitAt);
  // An exit in the future is from a wrong clock, and would cause one comparison after the other.
  return exitAt > Date.parse(agreed.at) && exitAt <= now.getTime();
}
