import { NotFoundError } from '../../contracts/lib/errors.ts';
import { retryOnConflict } from '../engine/retry-on-conflict.ts';
import type { Rollout } from '../features/5-oversight/fleet/rollout.ts';
import type { ApiDeps } from './deps.ts';

/** The sweep may save the rollout at the same time, so each try reads it again. */
const saveTries = 8;

export async function requireRollout(deps: Pick<ApiDeps, 'store'>): Promise<Rollout> {
  const rollout = await deps.store.getRollout();
  if (rollout !== undefined) return rollout;
  throw new NotFoundError('There has been no fleet patch yet. Start one with POST /v1/fleet/patch.');
}

/**
 * Updates the newest rollout, retrying after each conflict.
 * @param change returns the next rollout, whose recordVersion is ignored; undefined if there is nothing to change
 */
export async function changeRollout(
  deps: Pick<ApiDeps, 'store'>,
  change: (newest: Rollout | undefined) => Rollout | undefined,
): Promise<Rollout> {
  return retryOnConflict(saveTries, async () => {
    const newest = await deps.store.getRollout();
    const next = change(newest);
    if (next === undefined) return newest ?? (await requireRollout(deps));
    const before = newest?.recordVersion ?? 0;
    const saved = { ...next, recordVersion: before + 1 };
    await deps.store.saveRollout(saved, before);
    return saved;
  });
}

/** A lost message costs at most a minute: the sweep works on the fleet patch in each of its rounds. */
export async function enqueueFleet(deps: ApiDeps): Promise<void> {
  await Promise.all(
    deps.cells.map((cell) =>
      deps
        .dispatcherOf(cell)
        .enqueueFleet()
        .catch((error: unknown) => {
          deps.log.warn('could not enqueue the fleet patch; the next sweep will pick it up', { error });
        }),
    ),
  );
}
