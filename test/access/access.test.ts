// The model of access on the fakes: docs/development/testing.md#the-model-of-access.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { FakeSite } from './on-fakes.ts';
import { runSequence } from './sequence.ts';
import { drawSequence, type Mix } from './steps.ts';
import { seedsOf, Tally, throwFailures } from './tally.ts';

const mix: Mix = {
  turns: [3, 7],
  operations: {
    ...{ sweep: 2, recovery: 2, 'recovery-from-backups': 3, wake: 3, restore: 2 },
    ...{ undelete: 2, clone: 2, move: 2, failover: 3 },
  },
};

const mostFailures = 3;

async function run(seeds: readonly number[]): Promise<void> {
  const [tally, failures] = [new Tally(), [] as Error[]];
  for (const seed of seeds) {
    if (failures.length >= mostFailures) break;
    const site = await FakeSite.create(seed % 20 === 0 ? 3 : 1);
    await runSequence(site, drawSequence(seed, mix), tally).catch((error) => failures.push(error));
    failures.push(...site.problems.map((problem) => new Error(`${problem}\nThe seed is ${seed}.`)));
  }
  throwFailures(failures);
  console.log(`${seeds.length} sequences from the seed ${seeds[0]} on have passed. ${tally}`);
  expect(tally.tooRare()).toEqual([]);
}

test('a few sequences keep the four promises', () => run(seedsOf({}, 8)));

test('the sequences that have found faults keep the four promises', () =>
  run([127_025, 201_830, 201_861, 202_771]));

test('hundreds of sequences keep the four promises', { tags: 'exhaustive', timeout: 3_600_000 }, () =>
  run(seedsOf(process.env, 200)),
);

test('the model imports nothing from the product', () => {
  const imports = readFileSync(join(import.meta.dirname, 'model.ts'), 'utf8').match(/^import .*/gm);
  expect(imports).toEqual([expect.stringMatching(/^import type .* from '\.\/steps\.ts';$/)]);
});
