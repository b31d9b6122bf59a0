import type { ManyEndpoints } from './many-endpoints.ts';

/** Calls that can be held back. A held call fails at once, with an error that `neverSent` knows. */
export function holdable(etcd: Pick<ManyEndpoints, 'call'>) {
  let isHeld = false;
  const inFlight = new Set<Promise<unknown>>();
  const call: ManyEndpoints['call'] = (deadlineMs, run) => {
    if (isHeld) return Promise.reject(new Error('No connection established: the test holds its clients'));
    const answer = etcd.call(deadlineMs, run).finally(() => inFlight.delete(answer));
    inFlight.add(answer);
    return answer;
  };
  return {
    call,
    /** Resolves when the calls in flight have ended. */
    async hold(on: boolean): Promise<void> {
      isHeld = on;
      await Promise.allSettled(inFlight);
    },
  };
}
