import { expect, test } from 'vitest';
import { readSize } from '../../bench/size.ts';

const size = (gib?: string, keys?: string) => readSize({ gib, keys });

test('a size is given in GiB or in keys, and an invalid one is rejected with a message', () => {
  expect(size()).toMatchObject({ name: '0.25 GiB', bytes: 2 ** 28 });
  expect(size('4')).toMatchObject({ name: '4 GiB', bytes: 2 ** 32 });
  expect(size(undefined, '1000000')).toMatchObject({ name: '1,000,000 keys', keys: 1_000_000 });
  for (const [gib, keys] of [['x'], ['0'], ['8'], [undefined, '1.5'], [undefined, 'many'], ['1', '10000']])
    expect(size(gib, keys)).toMatch(/--(gib|keys)/);
});
