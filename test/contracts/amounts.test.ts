import { expect, test } from 'vitest';
import { describeBytes, plural } from '../../contracts/api/amounts.ts';

test('a count of one has a singular noun', () => {
  expect([0, 1, 2].map((count) => plural(count, 'revision'))).toEqual([
    '0 revisions',
    '1 revision',
    '2 revisions',
  ]);
});

test('a size is never rounded to zero', () => {
  expect([512, 20_480, 3 * 2 ** 20, 1.5 * 2 ** 30].map(describeBytes)).toEqual([
    '512 B',
    '20.0 KiB',
    '3.0 MiB',
    '1.5 GiB',
  ]);
});
