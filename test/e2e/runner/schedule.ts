import type { Suite } from '../suites.ts';

/**
 * Runs up to `jobs` suites at once, and then those that need the whole machine one by one.
 * @param run gets the number of its slot, which no other running suite has
 */
export async function schedule(
  suites: readonly Suite[],
  jobs: number,
  run: (suite: Suite, slot: number) => Promise<void>,
): Promise<void> {
  const waiting = suites.filter(({ alone }) => !alone);
  const running = new Set<Suite>();
  const takeNext = (): Suite | undefined => {
    const addressesTaken = [...running].some(({ fixedAddresses }) => fixedAddresses);
    const index = waiting.findIndex(({ fixedAddresses }) => !(fixedAddresses && addressesTaken));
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
