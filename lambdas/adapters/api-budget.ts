import { orRetryable, TransientError } from '../../contracts/lib/errors.ts';
import type { Clock } from '../engine/ports/clock.ts';
import type { FleetStore } from '../engine/ports/fleet.ts';
import type { MetricSink } from '../engine/ports/metrics.ts';
import { type ApiName, apiLimits, apiOf, defaultBudgetPercent } from '../model/api-limits.ts';
import { burstMsOf, costMsOf, type Rate, scaled } from '../model/rate.ts';
import { type AwsCall, callAws, isThrottling } from './aws-errors.ts';

/**
 * How long a caller waits for the budget before it gives up for now. A shorter wait is a lower priority: while repairs
 * keep a budget booked for seconds ahead, routine calls are refused.
 */
const longestWaitMs = { urgent: 5_000, repair: 10_000, routine: 2_000 } as const;
export type Priority = keyof typeof longestWaitMs;

/** The part of each budget that only urgent calls may use: those of the join function and of recoveries. */
const reservedShare = 0.25;
/** After AWS has throttled a call, the others that share its budget pause for this long and lose their burst. */
const backOffMs = 1_000;

export interface BudgetOptions {
  readonly store: Pick<FleetStore, 'claim'>;
  readonly clock: Clock;
  readonly priority: Priority;
  /** The share of AWS's limits that the deployment may use. */
  readonly percent?: number | undefined;
  readonly metrics?: Pick<MetricSink, 'fleet'>;
}

/**
 * Like `callAws`, but each call first waits for its turn in a budget that all functions of all cells share. If the
 * table cannot be asked, the call goes ahead: a budget must not become one more thing that stops a repair.
 *
 * @throws TransientError if the budget is booked for too long
 */
export function withinBudget(options: BudgetOptions): AwsCall {
  const { store, clock, priority, percent = defaultBudgetPercent, metrics } = options;
  const rateOf = (api: ApiName, share: number): Rate => scaled(apiLimits[api], (share * percent) / 100);
  const sharedRateOf = (api: ApiName): Rate =>
    rateOf(api, 'isRoutine' in apiLimits[api] ? 1 : 1 - reservedShare);

  /** @returns the ms to wait; undefined if that would be more than `waitMs` */
  async function book(lane: string, rate: Rate, waitMs: number): Promise<number | undefined> {
    const burstMs = burstMsOf(rate);
    const bookedMs = await store.claim(lane, {
      now: clock.now(),
      costMs: costMsOf(rate),
      aheadMs: burstMs + waitMs,
    });
    return bookedMs === undefined ? undefined : Math.max(0, bookedMs - burstMs);
  }

  async function turnIn(api: ApiName): Promise<number | 'refused'> {
    const shared = sharedRateOf(api);
    if (priority !== 'urgent') return (await book(api, shared, longestWaitMs[priority])) ?? 'refused';
    return (
      (await book(api, shared, 0)) ??
      (await book(`${api}#urgent`, rateOf(api, reservedShare), longestWaitMs.urgent)) ??
      (await book(api, shared, longestWaitMs.urgent)) ??
      'refused'
    );
  }

  async function backOff(api: ApiName): Promise<void> {
    metrics?.fleet({ ApiThrottled: 1 });
    const [now, burstMs] = [clock.now(), burstMsOf(sharedRateOf(api))];
    const bookedMs = await store.claim(api, { now, costMs: burstMs + backOffMs, aheadMs: burstMs });
    if (bookedMs === undefined)
      await store.claim(api, { now, costMs: backOffMs, aheadMs: burstMs + longestWaitMs.repair });
  }

  return async (action, call) => {
    const api = apiOf(action);
    if (api === undefined) return callAws(action, call);
    const waitMs = (await orRetryable(turnIn(api))) ?? 0;
    if (waitMs === 'refused')
      throw new TransientError(
        `${action} has to wait: the deployment has used up its share of AWS's request limit.`,
      );
    if (waitMs > 0) await clock.sleep(waitMs);
    try {
      return await callAws(action, call);
    } catch (error) {
      if (isThrottling(error)) await orRetryable(backOff(api));
      throw error;
    }
  };
}
