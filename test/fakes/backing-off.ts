import type { Backoff } from '../../lambdas/model/record/engine.ts';

/** The part of a record whose function waits before its next attempt. */
export const backingOff = (backoff: Backoff) => ({ schedule: { nextCheckAt: backoff.until, backoff } });
