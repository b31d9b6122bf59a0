// Each new user is a conditional write of the tenant's record. Requests that all try at once mostly defeat each other, so
// only a few run at a time, and the others are refused before they have cost anything.

import { fnv1a } from '../../../../../contracts/lib/fnv1a.ts';
import type { Context } from '../../../../api-kit/endpoint.ts';
import { ApiError } from '../../../../api-kit/problem.ts';

const atOnce = 3;
/** The timeout of the function. A turn that is not given back ends by itself. */
const turnMs = 15_000;
/** A lane's item is never deleted, so tenants share a fixed number of them. */
const lanes = 64;
/** Refused callers come back spread over this time. */
const spreadSeconds = 20;

/**
 * Books the longest time that the work can take on a lane, and gives the rest back afterwards.
 * @throws ApiError `throttled`
 */
export async function inTurn<T>(
  { deps, caller }: Context,
  tenantId: string,
  work: () => Promise<T>,
): Promise<T> {
  const book = (costMs: number, turnsAhead: number) =>
    deps.store.claim(`new-users-${fnv1a(tenantId) % lanes}`, {
      now: deps.clock.now(),
      costMs,
      aheadMs: turnsAhead * turnMs,
    });
  const startMs = deps.clock.now().getTime();
  if ((await book(turnMs, atOnce - 1)) === undefined) {
    throw new ApiError(
      'throttled',
      `Several new users are being added to "${tenantId}". Send this request again, or add the users with one change of the spec first.`,
      { 'retry-after': String(1 + (fnv1a(caller.requestId) % spreadSeconds)) },
    );
  }
  try {
    return await work();
  } finally {
    // The time that has passed has left the lane once, for all turns together.
    const passedMs = Math.round((deps.clock.now().getTime() - startMs) / atOnce);
    await Promise.allSettled([book(passedMs - turnMs, atOnce)]);
  }
}
