import { expect, test } from 'vitest';
import { failuresByKind } from './kinds.ts';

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
