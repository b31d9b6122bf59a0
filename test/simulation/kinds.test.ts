import { expect, test } from 'vitest';
import { failuresByKind, outcomesByVolume, rateOfSlower } from './kinds.ts';

test('failures that differ only in times, names and numbers are of one kind', () => {
  const summaries = [
    { number: 1, problems: ['00:17:10 deadline of 15 min missed: writes resume (s3 is down)'] },
    {
      number: 2,
      problems: ['00:03:01 G2: 14 acknowledged writes are lost although they exist on the disk of m00000006'],
    },
    { number: 3, problems: [] },
    {
      number: 4,
      problems: ['00:09:52 G2: 3 acknowledged writes are lost although they exist on the disk of m0000000t'],
    },
  ];
  expect(failuresByKind(summaries)).toEqual([
    ['G2: N acknowledged writes are lost although they exist on the disk of M', [2, 4]],
    ['deadline of N min missed: writes resume (s3 is down)', [1]],
  ]);
});

test('the outcome of a run separates lost writes and data in doubt from other failures, by type of volume', () => {
  const summaries = [
    { number: 1, volume: 'ephemeral', problems: ['00:03:01 G2: 14 acknowledged writes are lost'] },
    { number: 2, volume: 'ebs', problems: [] },
    { number: 3, volume: 'ebs', problems: ['00:04:00 Doubt: damaged data is served as healthy'] },
    { number: 4, volume: 'ebs', problems: ['phase is degraded'] },
  ] as const;
  expect(outcomesByVolume(summaries)).toEqual([
    'ebs volumes, 3 histories: 0 lose or endanger a write, 1 serve or keep data in confirmed doubt, 1 fail otherwise.',
    '    1 × Doubt: damaged data is served as healthy: 3',
    '    1 × phase is degraded: 4',
    'ephemeral volumes, 1 histories: 1 lose or endanger a write, 0 serve or keep data in confirmed doubt, 0 fail otherwise.',
    '    1 × G2: N acknowledged writes are lost: 1',
  ]);
});

test('the rate of slower histories counts only those that were compared with a twin', () => {
  const summaries = [
    { number: 1 },
    { number: 2, isSlowerThanTwin: false },
    { number: 3, isSlowerThanTwin: true },
  ];
  expect(rateOfSlower(summaries)).toBe(
    'Clients were slower than in the twin in 1 of 2 compared histories (50.0 %): 3.',
  );
});
