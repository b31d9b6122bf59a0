/**
 * The control plane changes some fields of the spec by itself. A declaration that still has the earlier value must
 * neither fail nor undo that change, so the record keeps that value (docs/reference/spec.md, "Automatic changes").
 */

import {
  type AdjustedField,
  type AdjustedValue,
  type Adjustment,
  adjustedFields,
  adjustmentsSchema,
  compareValues,
} from '../../../../contracts/api/requests/adjustments.ts';
import type { TenantSpec } from '../../../../contracts/spec/spec.ts';
import { writerOf } from '../../../model/part.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { wantedSpec } from './deferred.ts';

const withAdjustments = writerOf('adjustments', adjustmentsSchema);

/** Whether `other` lies between the requested value and the one that the control plane chose, both included. */
const isWithinAdjustment = (
  name: AdjustedField,
  { requested, value }: Adjustment,
  other: AdjustedValue,
): boolean => compareValues(name, requested, other) * compareValues(name, other, value) >= 0;

/**
 * The record with values that the control plane has chosen. Successive changes keep the value that a user requested: if
 * a quota of 2048 is raised to 4096 and then to 8192, `requested` stays 2048. An entry is removed when the value is
 * back at the requested one.
 */
export function withAdjustedSpec(
  tenant: TenantRecord,
  values: Partial<Pick<TenantSpec, AdjustedField>>,
  cause: Adjustment['cause'],
): TenantRecord {
  const wanted = wantedSpec(tenant);
  const entries = adjustedFields.flatMap((name) => {
    const [value, earlier] = [values[name], tenant.adjustments?.[name]];
    if (value === undefined || value === wanted[name]) return [];
    const requested =
      earlier && isWithinAdjustment(name, earlier, wanted[name]) ? earlier.requested : wanted[name];
    return [[name, requested === value ? undefined : { requested, value, cause }]];
  });
  return { ...withAdjustments(tenant, Object.fromEntries(entries)), spec: { ...tenant.spec, ...values } };
}

/** Forgets that autoscaling has changed the size, because a size that a user declares anew is its new starting point. */
export const withoutAutoscaledSize = (tenant: TenantRecord): TenantRecord =>
  tenant.adjustments?.size?.cause === 'autoscale' ? withAdjustments(tenant, { size: undefined }) : tenant;
