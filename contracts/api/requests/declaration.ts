import type { TenantSpec } from '../../spec/spec.ts';
import { type AdjustedField, type Adjustments, adjustedFields, compareValues } from './adjustments.ts';
import type { SpecInput } from './spec-input.ts';

/** A tenant document, or the same two fields of a record. */
export interface AdjustedTenant {
  readonly spec: TenantSpec;
  readonly adjustments?: Adjustments | undefined;
}

/**
 * The declared fields that the control plane has changed since, with the values that apply instead of the declared
 * ones.
 */
export function keptValues(declared: SpecInput, tenant: AdjustedTenant): Pick<SpecInput, AdjustedField> {
  return Object.fromEntries(
    adjustedFields
      .map((name) => [name, valueFor(name, declared, tenant)] as const)
      .filter(([name, value]) => value !== declared[name]),
  );
}

function valueFor(name: AdjustedField, declared: SpecInput, { spec, adjustments }: AdjustedTenant) {
  const [stated, actual, adjustment] = [declared[name], spec[name], adjustments?.[name]];
  if (stated === undefined || adjustment === undefined) return stated;
  const { requested, value, cause } = adjustment;
  if (cause === 'autoscale') {
    const staysOn = declared.autoscale === undefined ? spec.autoscale : declared.autoscale;
    return staysOn && stated === requested ? actual : stated;
  }
  // A minor version matches all of its patch releases anyway.
  if (name === 'version' && !/^\d+\.\d+\.\d+$/.test(String(stated))) return stated;
  const isBelow = (a: typeof actual, b: typeof actual): boolean => compareValues(name, a, b) < 0;
  if (isBelow(stated, requested) || isBelow(value, stated) || isBelow(actual, stated)) return stated;
  // Whatever a user has added since is taken back as for any other field.
  return isBelow(value, actual) ? value : actual;
}
