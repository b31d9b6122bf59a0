import { expect, test } from 'vitest';
import { readSize } from '../../../contracts/api/values/sizes.ts';

test.each([
  ['20', 'GiB', 20],
  ['20GiB', 'GiB', 20],
  ['20Gi', 'GiB', 20],
  ['8Gi', 'MiB', 8_192],
  ['512Mi', 'MiB', 512],
  ['10GB', 'GiB', 10],
  ['10 GiB', 'GiB', 10],
  ['10 gb', 'GiB', 10],
  ['2g', 'GiB', 2],
  ['2048M', 'GiB', 2],
  ['2g', 'MiB', 2_048],
  ['1.5 GiB', 'MiB', 1_536],
  ['1,5GB', 'MiB', 1_536],
  ['2048', 'MiB', 2_048],
  ['8589934592', 'MiB', 8_192],
  ['8589934592 bytes', 'MiB', 8_192],
  ['4MiB', 'KiB', 4_096],
  ['1572864', 'KiB', 1_536],
] as const)('%s is %s: %d', (text, unit, size) => {
  expect(readSize(text, unit)).toBe(size);
});

test.each([
  ['2.048 MiB', 'MiB', 'may mean 2.048 or 2048: write one of them'],
  ['2,048MB', 'MiB', 'may mean 2.048 or 2048: write one of them'],
  ['1500M', 'GiB', 'is 1.465 GiB, and must be a whole number of GiB'],
  ['big', 'GiB', 'must be a size in GiB, such as 20 or 20GiB'],
  ['-1', 'MiB', 'must be a size in MiB or GiB, such as 2048 or 2GiB'],
  ['', 'KiB', 'must be a size in KiB or MiB, such as 2048KiB or 4MiB'],
] as const)('%j as %s %s', (text, unit, message) => {
  expect(() => readSize(text, unit)).toThrow(message);
});
