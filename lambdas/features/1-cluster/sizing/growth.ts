import {
  type SizeClass,
  sizeClasses,
  sizesInOrder,
  type TenantSpec,
} from '../../../../contracts/spec/spec.ts';

/** The next size costs more than twice as much, so only `autoscale.max` can permit it. */
const growthLimit: SizeClass = 'xlarge';

/** The next size that has more memory, for a tenant that has run out of it. Undefined if the tenant may not grow. */
export function sizeWithMoreMemory(spec: Pick<TenantSpec, 'size' | 'autoscale'>): SizeClass | undefined {
  const memoryOf = (size: SizeClass): number => sizeClasses[size].memory;
  const limit = Math.max(memoryOf(growthLimit), memoryOf(spec.autoscale?.max ?? growthLimit));
  return sizesInOrder.find((size) => memoryOf(size) > memoryOf(spec.size) && memoryOf(size) <= limit);
}
