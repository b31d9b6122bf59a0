import { afterAll, beforeAll, expect, test } from 'vitest';
import { CloudSite } from '../access/on-cloud.ts';
import { runSequence } from '../access/sequence.ts';
import { drawSequence, type Mix, type Sequence } from '../access/steps.ts';
import { seedsOf, Tally, throwFailures } from '../access/tally.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { startRelease } from './support/scenarios/previous-release.ts';

/**
 * The model of access on real etcd: docs/development/testing.md#the-model-of-access. NANNY_RELEASE names an earlier
 * commit to test instead of this checkout. Today's clients need today's API, so only bare requests are drawn then.
 */
const release = process.env.NANNY_RELEASE;
const seeds = seedsOf(process.env, 8);
const tenantsAtOnce = 4;

const mix: Mix = {
  turns: [3, 6],
  grantsFirst: true,
  operations: { sweep: 2, recovery: 1.5, wake: 3, restore: 1.5, undelete: 1.5, clone: 1.5, move: 1 },
  ...(release && { clients: ['api'] }),
};

let deployment: { cloud: TestCloud; dispose(): Promise<void> };

beforeAll(async () => {
  if (release) deployment = await startRelease(release, {});
  else deployment = await testCloud().then((cloud) => ({ cloud, dispose: cloud.dispose }));
});
afterAll(() => deployment?.dispose());

/** A certificate that was issued while authentication was off would get its user in a later sequence. */
const leavesTraces = ({ turns }: Sequence): boolean =>
  turns.flatMap(({ pending, step }) => [pending, step]).some((step) => step?.kind === 'auth' && !step.isOn);

test('random sequences keep the four promises', { timeout: 300_000 + seeds.length * 30_000 }, async () => {
  const [waiting, tally, failures] = [[...seeds], new Tally(), [] as Error[]];
  async function work(): Promise<void> {
    let site: CloudSite | undefined;
    for (let seed = waiting.shift(); seed !== undefined; seed = waiting.shift()) {
      const [sequence, begin] = [drawSequence(seed, mix), performance.now()];
      site ??= await CloudSite.create(deployment.cloud, `seed${seed}`);
      site.listsNoOwners = release !== undefined;
      const failure = await runSequence(site, sequence, tally).catch((error: Error) => error);
      console.log(
        failure?.message ?? `Seed ${seed} took ${Math.round((performance.now() - begin) / 1_000)} s.`,
      );
      if (failure) failures.push(failure);
      if (waiting.length === 0) return site.etcd.close();
      if (failure || leavesTraces(sequence)) {
        await site.leave(site.tenantId);
        site = undefined;
      } else await site.clear(sequence.names);
    }
  }
  await Promise.all(Array.from({ length: tenantsAtOnce }, work));
  console.log(`${seeds.length} sequences from the seed ${seeds[0]} on. ${tally}`);
  throwFailures(failures);
  expect(tally.tooRare()).toEqual([]);
});
