import { errorLimits, shortened } from '../../contracts/api/requests/limits.ts';
import type { FieldProblem } from '../../contracts/lib/errors.ts';
import { inTypedUnit } from '../usage/limits.ts';
import type { Stated } from './read.ts';

/**
 * The problem under the tenant's name. Its `text` has the file, and the value as it is written there.
 * @param problem of a field below `spec`
 */
export function inFile({ file, tenantId, spec }: Stated, problem: FieldProblem) {
  const message = withCause(problem.message, problem.field, spec);
  const field = shortened(problem.field.replace(/^(spec|tenantId)/, tenantId), errorLimits.fieldCharacters);
  const value = valueAt(problem.field, spec);
  const written =
    value === undefined || typeof value === 'object' || String(value).length > 80 ? '' : String(value);
  const place = written === '' ? `in ${file}` : `${file} has ${written}`;
  return { field, message, text: `${field} ${inTypedUnit(message, field, written)} (${place})` };
}

/** A text may stand for an object, as for a maintenance window. It is then the value of each part. */
function valueAt(field: string, spec: unknown): unknown {
  // A label's key and a user's name may contain dots.
  const dotted =
    /^spec\.(labels)\.(.+)$/s.exec(field) ?? /^spec\.(users)\.(.+)\.(read|write)\.(\d+)$/.exec(field);
  const path = (dotted ?? field.split('.')).slice(1);
  return path.reduce(
    (parent, key) =>
      typeof parent === 'string' ? parent : (parent as Record<string, unknown> | null)?.[key],
    spec,
  );
}

/** Adds the cause to a type error that is hard to see in YAML. */
function withCause(message: string, field: string, spec: unknown): string {
  if (!message.startsWith('must be') || valueAt(field, spec) !== null) return message;
  return field.startsWith('spec.labels.')
    ? 'is null: give the label a value, or omit it to remove it'
    : `has no value, and ${message}`;
}
