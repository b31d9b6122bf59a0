/**
 * Suites that need a tenant of three members take it from a stage. A suite that runs alone has a stage of its own. In a
 * journey, several suites run one after another on the same stage: docs/development/testing.md#journeys.
 */
import { afterAll, afterEach, describe, test } from 'vitest';
import type { LocalCloudOptions } from '../../../local/cloud.ts';
import { journeys } from '../suites.ts';
import { type TestCloud, testCloud } from './cloud/cloud.ts';
import { betweenBackups } from './cloud/proving.ts';
import { printTimelines } from './cloud/timeline.ts';
import { type Load, startLoad, usualLoad } from './load/load.ts';
import { expectNothingLost } from './load/nothing-lost.ts';
import type { Topic } from './recovery-times/scenarios.ts';
import { calm, type RecoveryTimes, recoveryTimes } from './recovery-times/times.ts';
import { operating } from './scenarios/operating.ts';

type Spec = Readonly<Record<string, unknown>>;

export interface Needs {
  /** Settings that the suite depends on. The tenant of a journey is changed to have them. */
  readonly spec?: Spec;
  /** Further settings, which apply only if this suite is the first on the stage. */
  readonly ifFirst?: { readonly spec?: Spec; readonly cloud?: Partial<LocalCloudOptions> };
}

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
    if (this.#cloud === undefined) throw new Error('No suite has entered the stage.');
    return this.#cloud;
  }

  /** Creates the tenant, or waits until it has recovered from the previous suite. */
  async enter({ spec = {}, ifFirst = {} }: Needs = {}): Promise<TestCloud> {
    if (this.#cloud === undefined) {
      this.#cloud = await testCloud(ifFirst.cloud);
      await this.#cloud.create(this.tenantId, { ...ifFirst.spec, ...spec });
      return this.#cloud;
    }
    if (Object.keys(spec).length > 0) await operating(() => this.cloud, this.tenantId).change(spec);
    await calm(this.cloud, this.tenantId);
    await this.#load?.settles();
    return this.cloud;
  }

  /** The clients that keep writing until the last suite has ended. */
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

let ofJourney: Stage | undefined;

/** The stage of the journey that has imported this suite, or else a new one. */
export const useStage = (): Stage => ofJourney ?? new Stage();

/** Ends a suite that has used the load. A journey judges it once, after all of its suites. */
export function judgeLoadIfAlone(stage: Stage): void {
  if (stage !== ofJourney) stage.judgeLoad();
}

/** Registers the tests of a journey's suites, each under the name of its suite. */
export function journey(name: keyof typeof journeys): Stage {
  const stage = new Stage();
  ofJourney = stage;
  for (const part of journeys[name])
    describe(part, async () => void (await import(`../${part}.e2e.test.ts`)));
  return stage;
}
