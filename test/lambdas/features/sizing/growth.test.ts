import { expect, test } from 'vitest';
import { sizeClasses, sizesInOrder } from '../../../../contracts/spec/spec.ts';
import { sizeWithMoreMemory } from '../../../../lambdas/features/1-cluster/sizing/growth.ts';

test('no size has less CPU or less memory than the one before it', () => {
  for (const resource of ['cpu', 'memory'] as const) {
    const amounts = sizesInOrder.map((size) => sizeClasses[size][resource]);
    expect(amounts).toEqual(amounts.toSorted((a, b) => a - b));
  }
});

test.each([
  ['micro', undefined, 'mini'],
  ['micro', 'mini', 'mini'],
  ['mini', undefined, 'medium'],
  ['small', 'small', 'medium'],
  ['xlarge', undefined, undefined],
  ['xlarge', 'xlarge', undefined],
  ['xlarge', '4xlarge', '2xlarge'],
  ['2xlarge', undefined, undefined],
  ['2xlarge', '2xlarge', undefined],
  ['4xlarge', '4xlarge', undefined],
] as const)('out of memory, %s with autoscale up to %s grows to %s', (size, max, next) => {
  expect(sizeWithMoreMemory({ size, ...(max && { autoscale: { min: 'micro', max } }) })).toBe(next);
});
