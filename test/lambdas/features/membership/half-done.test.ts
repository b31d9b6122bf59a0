import { expect, test } from 'vitest';
import { sampleEvery } from '../../../sample.ts';
import { runHistory } from '../../../simulation/history.ts';

// The judge fails a history in which one zone could cost the quorum for more than seconds after a step of ours.

const changes = [
  ['a resize of three members', 3, { kind: 'resize', size: 'medium' }, 'promote'],
  ['a replacement among five members', 5, { kind: 'replace', victim: 0 }, 'promote'],
  ['a scale-out', 3, { kind: 'scale', members: 5 }, 'promote'],
  ['a scale-in', 5, { kind: 'scale', members: 3 }, 'remove-member'],
];
const obstacles = [
  ['a pause', 'wishes', { kind: 'pause' }],
  ['a cancel', 'wishes', { kind: 'cancel' }],
  ['an outage of Cloud Map', 'faults', { kind: 'service-down', service: 'cloud-map' }],
  ['a slow member', 'faults', { kind: 'slow-disk', victim: 1 }],
];

for (const [change, members, wish, firstHalf] of changes) {
  const script = {
    ...{
      seed: 3,
      spec: { members },
      tasks: { startMs: 25_000, stopMs: 5_000 },
      stepsFromS: 100,
      quietS: 400,
    },
    wishes: [{ id: 0, atS: 100, forS: 1, ...wish }],
    faults: [],
  };
  for (const [index, [obstacle, part, event]] of obstacles.entries())
    test(`${obstacle} does not hold ${change} half done`, sampleEvery(4, index), async () => {
      const atStep = (await runHistory(script)).boundaries.findIndex(({ name }) => name === firstHalf) + 1;
      expect(atStep).toBeGreaterThan(0);
      const disturbed = {
        ...script,
        [part]: [...script[part], { id: 1, atStep, atS: 0, forS: 400, ...event }],
      };
      expect((await runHistory(disturbed)).problems).toEqual([]);
    });
}
