import { afterAll, afterEach, test } from 'vitest';
import type { LocalCloudOptions } from '../../../local/cloud.ts';
import { type TestCloud, testCloud } from './cloud/cloud.ts';
import { betweenBackups } from './cloud/proving.ts';
import { printTimelines } from './cloud/timeline.ts';
import { type Load, startLoad, usualLoad } from './load/load.ts';
import { expectNothingLost } from './load/nothing-lost.ts';
import type { Topic } from './recovery-times/scenarios.ts';
import { calm, type RecoveryTimes, recoveryTimes } from './recovery-times/times.ts';

/** A local cloud with one tenant of three members, which the tests of a suite share. */
export class Stage {
  /** No scheduled backup of this tenant falls into the next minutes. */
  readonly tenantId = betweenBackups('acme');
  #cloud: TestCloud | undefined;
  #load: Load | undefined;
  readonly #times: RecoveryTimes<Topic>[] = [];

  /** Registers its hooks in the current file. */
  constructor() {
    afterEach(({ task }) =>
      task.result?.state === 'fail' ? printTimelines(this.cloud, [this.tenantId]) : undefined,
    );
    afterAll(async () => {
      await this.#load?.stop().catch(() => {});
      await this.#cloud?.dispose();
    });
  }

  get cloud(): TestCloud {
    if (this.#cloud === undefined) throw new Error('The suite has not entered its stage.');
    return this.#cloud;
  }

  /** Starts the cloud and creates the tenant. */
  async enter(
    spec: Record<string, unknown> = {},
    options: Partial<LocalCloudOptions> = {},
  ): Promise<TestCloud> {
    this.#cloud = await testCloud(options);
    await this.#cloud.create(this.tenantId, spec);
    return this.#cloud;
  }

  /** The clients that keep writing until the last test has ended. */
  async load(): Promise<Load> {
    this.#load ??= await startLoad(this.cloud, this.tenantId, usualLoad);
    return this.#load;
  }

  times<T extends Topic>(topic: T): RecoveryTimes<T> {
    const times = recoveryTimes(this.cloud, topic);
    this.#times.push(times);
    return times;
  }

  /** Registers the last test of a stage with a load. Its table of times shows in which event a write failed or was lost. */
  judgeLoad(): void {
    test('throughout, no acknowledged write was lost, no write failed with one retry, and every answer was linearizable', async () => {
      await calm(this.cloud, this.tenantId);
      try {
        await expectNothingLost(await this.load());
      } finally {
        for (const times of this.#times) await times.finish();
      }
    });
  }
}
