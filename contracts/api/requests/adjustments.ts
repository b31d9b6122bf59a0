import * as z from 'zod';
import { compareVersions } from '../../lib/version-order.ts';
import { type SizeClass, sizesInOrder, specFields } from '../../spec/spec.ts';

const adjustmentOf = <Value extends z.ZodType>(value: Value) =>
  z
    .strictObject({
      /** The value that a user had requested. */
      requested: value,
      /** The value that the control plane chose last. */
      value,
      cause: z.enum(['repair', 'autoscale', 'fleet-patch']),
    })
    .optional();

/** The control plane's own changes of the spec (docs/reference/spec.md, "Automatic changes"). */
export const adjustmentsSchema = z.strictObject({
  version: adjustmentOf(specFields.version.schema),
  size: adjustmentOf(specFields.size.schema),
  storageGiB: adjustmentOf(specFields.storageGiB.schema),
  quotaMiB: adjustmentOf(specFields.quotaMiB.schema),
});

export type Adjustments = z.infer<typeof adjustmentsSchema>;

export type AdjustedField = keyof Adjustments;
export type Adjustment = NonNullable<Adjustments[AdjustedField]>;
export type AdjustedValue = Adjustment['value'];

export const adjustedFields = adjustmentsSchema.keyof().options;

/** Negative if `a` is the smaller or older value. */
export function compareValues(name: AdjustedField, a: AdjustedValue, b: AdjustedValue): number {
  if (name === 'version') return compareVersions(String(a), String(b));
  if (name === 'size') return sizesInOrder.indexOf(a as SizeClass) - sizesInOrder.indexOf(b as SizeClass);
  return Number(a) - Number(b);
}
