import type { Clock } from '../engine/ports/clock.ts';

/** The part of Lambda's context that is used here. */
export interface InvocationContext {
  getRemainingTimeInMillis(): number;
}

/** Time kept back to release the lease and to write the journal. */
const reserveMs = 3_000;

export const deadlineOf = (context: InvocationContext, clock: Pick<Clock, 'now'>): Date =>
  new Date(clock.now().getTime() + context.getRemainingTimeInMillis() - reserveMs);
