import type { FieldProblem } from '../../lib/errors.ts';
import { type SizeClass, sizesInOrder, type TenantSpec } from '../../spec/spec.ts';

interface SpecFields {
  readonly size?: SizeClass | undefined;
  readonly autoscale?: TenantSpec['autoscale'] | null;
  readonly maintenanceWindow?: TenantSpec['maintenanceWindow'] | null;
}

/** Fields of one request that contradict each other. Only requests are checked: a stored spec may hold the same. */
export function contradictions({ size, autoscale, maintenanceWindow }: SpecFields): FieldProblem[] {
  const problems: FieldProblem[] = [];
  if (size !== undefined && autoscale) {
    const { min, max } = autoscale;
    const at = sizesInOrder.indexOf(size);
    if (at < sizesInOrder.indexOf(min) || at > sizesInOrder.indexOf(max)) {
      const message = `is outside the autoscale range (${min} to ${max}): omit it, or choose a size in that range`;
      problems.push({ field: 'spec.size', message });
    }
  }
  const days = maintenanceWindow?.days ?? [];
  const twice = days.find((day, index) => days.indexOf(day) !== index);
  if (twice) problems.push({ field: 'spec.maintenanceWindow.days', message: `names ${twice} twice` });
  return problems;
}
