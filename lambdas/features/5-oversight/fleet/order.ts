// Decides in which order a fleet patch (a rollout) reaches the tenants, and which of them belong to its current wave.

import { waves } from '../../../../contracts/api/waves.ts';
import { fnv1a } from '../../../../contracts/lib/fnv1a.ts';
import type { Rollout } from './rollout.ts';

/** FNV-1a, 32 bits, as eight hex digits. */
const hash = (text: string): string => fnv1a(text).toString(16).padStart(8, '0');

/**
 * Sort key of a tenant in a rollout: the canaries in the given order, then all others. Each rollout shuffles the others
 * differently, so that no tenant is always first.
 */
export function placeOf(
  { rolloutId, canary }: Pick<Rollout, 'rolloutId' | 'canary'>,
  tenantId: string,
): string {
  const canaryIndex = canary.indexOf(tenantId);
  return canaryIndex >= 0
    ? `0 ${String(canaryIndex).padStart(8, '0')} ${tenantId}`
    : `1 ${hash(`${rolloutId} ${tenantId}`)} ${tenantId}`;
}

/** The tenants of the current wave that the rollout has not reached yet, in order. */
export function aheadInWave(rollout: Rollout, tenantIds: readonly string[]): string[] {
  const order = tenantIds
    .map((tenantId) => ({ tenantId, place: placeOf(rollout, tenantId) }))
    .sort((a, b) => (a.place < b.place ? -1 : 1));
  const others = order.length - rollout.canary.length;
  const share = waves[rollout.wave]!.share;
  // With 2 canaries and 200 other tenants, the wave "10 %" ends after the first 2 + 20 tenants of the order.
  const size = rollout.canary.length + Math.ceil(Math.max(0, others) * share);
  return order
    .slice(0, size)
    .filter(({ place }) => place > rollout.reached)
    .map(({ tenantId }) => tenantId);
}
