import { type Decision, step } from '../../../engine/step.ts';
import type { TenantRecord } from '../../../model/tenant.ts';
import type { Observation } from '../../../observe/observation.ts';
import type { QuorumView, Voter } from '../../quorum/quorum-view.ts';
import { agreementOf, isIndependent } from '../lineage.ts';
import { revisionsOf } from '../observe.ts';

/** A member that takes longer than this to hash a revision has lost the request or will never finish. */
const longestHashMs = 30 * 60_000;

/** Compares all voters as soon as they are healthy, if one of them may be a copy or has crashed. */
export function decideComparison(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  { voters, healthy, ambiguous }: QuorumView,
): Decision<'compare-members'> | undefined {
  const { dispute, comparing, retryAt } = tenant.consistency ?? {};
  if (dispute !== undefined || ambiguous !== undefined || healthy.length < voters.length) return undefined;
  if (voters.every((voter) => isIndependent(tenant, voter.name) && !hasCrashedSince(tenant, voter, now)))
    return undefined;
  if (now.getTime() < Date.parse(retryAt ?? '')) return undefined;
  const isRunning = now.getTime() - Date.parse(comparing?.since ?? '') < longestHashMs;
  const revision = isRunning ? comparing!.revision : Math.min(...revisionsOf(tenant, observation).values());
  return step({ kind: 'compare-members', members: voters.map(({ name }) => name), revision });
}

/** etcd does not check a large database at its start (`initialCheckBytes`), and may be back before any reconcile. */
function hasCrashedSince(tenant: TenantRecord, { seen }: Voter, now: Date): boolean {
  const exitAt = Date.parse(seen?.lastExitAt ?? '');
  // An exit in the future is from a wrong clock, and would cause one comparison after the other.
  return exitAt > Date.parse(agreementOf(tenant)!.at) && exitAt <= now.getTime();
}
