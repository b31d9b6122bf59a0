import type { Clock } from '../../engine/ports/clock.ts';
import type { SweepDeps } from '../../engine/sweep-deps.ts';
import { repairLane } from '../../engine/turns.ts';
import type { RateClaim } from '../../model/rate.ts';

/** The sweeps of one batch begin together, so they make the same calls at about the same moment. */
const collectMs = 100;

/** Runs `all` once for the inputs that arrive within `collectMs`. Each caller gets the result and its own position. */
function collecting<In, Out>(clock: Pick<Clock, 'sleep'>, all: (inputs: readonly In[]) => Promise<Out>) {
  let open: { readonly inputs: In[]; readonly result: Promise<Out> } | undefined;
  return async (input: In): Promise<{ result: Out; before: In[] }> => {
    if (open === undefined) {
      const inputs: In[] = [];
      const result = clock.sleep(collectMs).then(() => {
        open = undefined;
        return all(inputs);
      });
      open = { inputs, result };
    }
    const before = [...open.inputs];
    open.inputs.push(input);
    return { result: await open.result, before };
  };
}

const costOf = (claims: readonly RateClaim[]): number => claims.reduce((sum, { costMs }) => sum + costMs, 0);

/**
 * Lets the concurrent sweeps of one batch share their calls of DescribeTasks, their turns in the queue of repairs, and
 * one read of the closed zone. When a zone fails, all tenants need these within seconds.
 */
export function sharedByBatch(deps: SweepDeps): SweepDeps {
  const { cell, clock, runtime, store } = deps;
  const describe = collecting(clock, (taskArns: readonly (readonly string[])[]) =>
    runtime.describe(cell, taskArns.flat()),
  );
  const claim = collecting(clock, (claims: readonly RateClaim[]) =>
    store.claim(repairLane, { ...claims.at(-1)!, costMs: costOf(claims) }),
  );
  let closure: ReturnType<typeof store.getZoneClosure> | undefined;
  return {
    ...deps,
    runtime: {
      list: (of, tenantId) => runtime.list(of, tenantId),
      listRunning: (of) => runtime.listRunning(of),
      listStopped: (of) => runtime.listStopped(of),
      describe: async (_cell, wanted) =>
        (await describe(wanted)).result.filter(({ taskArn }) => wanted.includes(taskArn)),
    },
    fleet: {
      getZoneClosure: () => (closure ??= store.getZoneClosure()),
      bookedMs: (lane, now) => store.bookedMs(lane, now),
      async claim(lane, own) {
        if (lane !== repairLane) return store.claim(lane, own);
        const { result, before } = await claim(own);
        return result === undefined ? undefined : result + costOf(before);
      },
    },
  };
}
