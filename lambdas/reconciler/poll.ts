import type { Clock } from '../engine/ports/clock.ts';
import type { Controller } from './controller.ts';
import type { HeldTenant } from './lease.ts';

/**
 * How long a reconcile sleeps before it observes again. `look`: most effects show within 40 ms, and then polling slows
 * down to 200 ms. `again`: a step without effect is retried less and less often, because each failed leadership
 * transfer interrupts writes. `record`: the change arrives in the record, and ECS is not called more often anyway
 * (observe.ts).
 */
const intervals = {
  look: { firstMs: 40, mostMs: 200 },
  again: { firstMs: 150, mostMs: 500 },
  record: { firstMs: 800, mostMs: 800 },
};
type PollKind = keyof typeof intervals;
const growth = 1.25;
/** During a pause the record is reread at this interval. A change in it, such as a joined member, ends the pause. */
const rereadMs = 40;
/** How long one reconcile polls for changes that are expected within seconds. */
const awakeMs = 3_000;

export interface Polling {
  /**
   * Sleeps until it is time to observe again.
   * @returns false immediately if the reconcile has used up its polling time
   */
  pause(kind: PollKind): Promise<boolean>;
  /** Polls quickly again: a step has changed something, and its effect shows soon. */
  startAnew(): void;
}

/**
 * The pauses of one reconcile.
 * @param hasTime whether the invocation has time for another step
 */
export function createPolling(
  clock: Clock,
  controller: Pick<Controller, 'awakeMs' | 'pollMs'>,
  held: HeldTenant,
  hasTime: () => boolean,
): Polling {
  let awake = controller.awakeMs ?? awakeMs;
  let pausesSoFar = 0;
  return {
    async pause(kind) {
      if (awake <= 0 || !hasTime()) return false;
      const { firstMs, mostMs } = intervals[kind];
      const sleepMs = controller.pollMs ?? Math.min(mostMs, firstMs * growth ** pausesSoFar);
      awake -= sleepMs;
      pausesSoFar += 1;
      // A controller with a `pollMs` of its own rereads the record only that often.
      const rereadEvery = controller.pollMs ?? rereadMs;
      const { recordVersion } = held.tenant();
      for (
        let left = sleepMs;
        left > 0 && held.tenant().recordVersion === recordVersion;
        left -= rereadEvery
      ) {
        await clock.sleep(Math.min(left, rereadEvery));
        await held.refresh();
      }
      await held.ensure();
      return true;
    },
    startAnew() {
      pausesSoFar = 0;
    },
  };
}
