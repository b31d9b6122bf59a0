import type { Suite } from '../suites.ts';

const longestFirst = (suites: readonly Suite[]): Suite[] => suites.toSorted((a, b) => b.seconds - a.seconds);

/** Divides the suites into parts of nearly equal duration: the longest remaining suite goes to the shortest part. */
export function shardsOf(suites: readonly Suite[], count: number): Suite[][] {
  const shards = Array.from({ length: count }, () => ({ seconds: 0, members: new Set<Suite>() }));
  for (const suite of longestFirst(suites)) {
    const shortest = shards.reduce((a, b) => (b.seconds < a.seconds ? b : a));
    shortest.seconds += suite.seconds;
    shortest.members.add(suite);
  }
  return shards.map(({ members }) => suites.filter((suite) => members.has(suite)));
}

const disturb = (a: Suite, b: Suite): boolean =>
  Boolean((a.fixedAddresses && b.fixedAddresses) || (a.busy && b.busy));

/**
 * Runs up to `jobs` suites at once, and then those that need the whole machine one by one.
 * @param run gets the number of its slot, which no other running suite has
 * @param isLate tells the suites that should begin after the others
 */
export async function schedule(
  suites: readonly Suite[],
  jobs: number,
  run: (suite: Suite, slot: number) => Promise<void>,
  isLate: (suite: Suite) => boolean = () => false,
): Promise<void> {
  // A long or busy suite that began last would leave the other slot idle.
  const rank = (suite: Suite): number => (isLate(suite) ? 2 : jobs > 1 && suite.busy ? 0 : 1);
  const waiting = (jobs > 1 ? longestFirst(suites) : suites)
    .filter(({ alone }) => !alone)
    .sort((a, b) => rank(a) - rank(b));
  const running = new Set<Suite>();
  const takeNext = (): Suite | undefined => {
    const index = waiting.findIndex((suite) => ![...running].some((other) => disturb(suite, other)));
    return index < 0 ? undefined : waiting.splice(index, 1)[0];
  };
  await Promise.all(
    Array.from({ length: jobs }, async (_, slot) => {
      for (let suite = takeNext(); suite !== undefined; suite = takeNext()) {
        running.add(suite);
        await run(suite, slot);
        running.delete(suite);
      }
    }),
  );
  for (const suite of suites) if (suite.alone) await run(suite, 0);
}
