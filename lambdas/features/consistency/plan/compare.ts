import { type Decision, step } from '../../../engine/step.ts';
import type { TenantRecord } from '../../../model/tenant.ts';
import type { Observation } from '../../../observe/observation.ts';
import type { QuorumView } from '../../quorum/quorum-view.ts';
import { isIndependent } from '../lineage.ts';
import { revisionsOf } from '../observe.ts';

/** A member that takes longer than this to hash a revision has lost the request or will never finish. */
const longestHashMs = 30 * 60_000;

/** Compares all voters as soon as they are healthy, if one of them may be a copy. If they agree, it counts from then on. */
export function decideComparison(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  { voters, healthy, ambiguous }: QuorumView,
): Decision<'compare-members'> | undefined {
  const { dispute, comparing, retryAt } = tenant.consistency ?? {};
  if (dispute !== undefined || ambiguous !== undefined || healthy.length < voters.length) return undefined;
  if (voters.every(({ name }) => isIndependent(tenant, name))) return undefined;
  if (now.getTime() < Date.parse(retryAt ?? '')) return undefined;
  const isRunning = now.getTime() - Date.parse(comparing?.since ?? '') < longestHashMs;
  const revision = isRunning ? comparing!.revision : Math.min(...revisionsOf(tenant, observation).values());
  return step({ kind: 'compare-members', members: voters.map(({ name }) => name), revision });
}
