import type { TenantDocument } from '../../client/api/documents.ts';
import type { VersionCatalog } from '../../contracts/api/requests/choose-version.ts';
import { keptValues } from '../../contracts/api/requests/declaration.ts';
import { errorLimits, shortened } from '../../contracts/api/requests/limits.ts';
import {
  changedFields,
  type ReadSpec,
  readSpec,
  type SpecInput,
} from '../../contracts/api/requests/spec-input.ts';
import { newNameProblem } from '../../contracts/api/requests/tenant-name.ts';
import { readFields } from '../../contracts/api/values/fields.ts';
import type { FieldProblem } from '../../contracts/lib/errors.ts';
import { type FieldName, specFields, type TenantSpec } from '../../contracts/spec/spec.ts';
import { inTypedUnit } from '../usage/limits.ts';
import type { Stated } from './read.ts';

export interface FieldChange {
  readonly field: FieldName;
  /** Absent for a new tenant. */
  readonly from?: unknown;
  readonly to: unknown;
}

/** The planned change for one tenant. */
export interface PlannedChange {
  readonly tenantId: string;
  readonly action: 'create' | 'change' | 'none';
  readonly changes: readonly FieldChange[];
  /**
   * The requests to send, each after the previous operation has ended. The API does not accept a version change together
   * with other changes that replace members (lambdas/api-kit/spec-work.ts).
   */
  readonly requests: readonly SpecInput[];
}

/** A reason not to apply the files. */
export interface Mistake {
  readonly entry: Stated;
  readonly code: string;
  /** Either of fields below `spec`, or a sentence about the whole change. */
  readonly reason: FieldProblem | string;
}

export interface ApplyPlan {
  readonly steps: readonly PlannedChange[];
  /** Tenants that no file names. */
  readonly others: readonly string[];
  readonly mistakes: readonly Mistake[];
  /** The etcd versions that the files name. */
  readonly versions: readonly string[];
  /** The spec of each tenant, as the files have it. */
  readonly declared: ReadonlyMap<string, SpecInput>;
}

/** As JSON. It leaves room for the rest of a request, which may have 64 KiB. */
export const maxSpecBytes = 60_000;

/** A field that the file leaves out stays as it is, and so does a value that the control plane has chosen since. */
export function planApply(
  stated: readonly Stated[],
  tenants: readonly Pick<TenantDocument, 'tenantId' | 'spec' | 'adjustments'>[],
  catalog: VersionCatalog,
): ApplyPlan {
  const existing = new Map(tenants.map((tenant) => [tenant.tenantId, tenant]));
  const mistakes: Mistake[] = [];
  const versions: string[] = [];
  const declared = new Map<string, SpecInput>();
  const steps = stated.map((entry): PlannedChange => {
    const { tenantId } = entry;
    const tenant = existing.get(tenantId);
    const note = (reason: FieldProblem) => mistakes.push({ entry, code: 'invalid-request', reason });
    const { input, problems } = readDeclared(entry, catalog, tenant?.spec);
    for (const problem of problems) note(problem);
    if (input.version !== undefined) versions.push(input.version);
    declared.set(tenantId, input);
    if (tenant === undefined) {
      const nameProblem = newNameProblem(tenantId);
      if (nameProblem !== undefined) note({ field: 'spec', message: nameProblem });
      const changes = Object.entries(input).map(([field, to]) => ({ field: field as FieldName, to }));
      return { tenantId, action: 'create', changes, requests: [input] };
    }
    const wanted = { ...input, ...keptValues(input, tenant) };
    const names = changedFields(wanted, tenant.spec);
    const changes = names.map((field) => ({ field, from: tenant.spec[field] ?? null, to: wanted[field] }));
    if (names.length === 0) return { tenantId, action: 'none', changes, requests: [] };
    return { tenantId, action: 'change', changes, requests: sequentialRequests(wanted, names) };
  });
  const named = new Set(stated.map(({ tenantId }) => tenantId));
  return {
    steps,
    mistakes,
    versions,
    declared,
    others: [...existing.keys()].filter((tenantId) => !named.has(tenantId)),
  };
}

function readDeclared(
  { spec: raw, isStatus }: Stated,
  catalog: VersionCatalog,
  current: TenantSpec | undefined,
): { input: SpecInput; problems: FieldProblem[] } {
  if (Buffer.byteLength(JSON.stringify(raw)) > maxSpecBytes) {
    const message = `is larger than the limit of ${maxSpecBytes / 1_000} kB for one tenant`;
    return { input: {}, problems: [{ field: 'spec', message }] };
  }
  const typed = readFields(raw, 'spec');
  const { input, problems } = withoutHeldProblems(readSpec(typed.value, catalog), catalog, current);
  // A status lists the users of its time, so it does not ask to remove those that were added since.
  if (isStatus && input.users) input.users = { ...current?.users, ...input.users };
  const all = [...typed.problems, ...problems];
  return {
    input,
    problems: all.map(({ field, message }) => ({ field, message: withCause(message, field, typed.value) })),
  };
}

/** A tenant may have a value that no request can have now, such as its version. A file that repeats it omits that field. */
function withoutHeldProblems(read: ReadSpec, catalog: VersionCatalog, current: TenantSpec | undefined) {
  const { input, problems } = read;
  if (current === undefined || problems.length === 0) return read;
  const changed = changedFields(input, current);
  const kept = Object.entries(input).filter(([name]) => !changed.includes(name as FieldName));
  const fieldOf = ({ field }: FieldProblem) => field.split('.')[1];
  const held = readSpec(Object.fromEntries(kept), catalog).problems.map(fieldOf);
  return {
    input: Object.fromEntries(Object.entries(input).filter(([name]) => !held.includes(name))) as SpecInput,
    problems: problems.filter((problem) => !held.includes(fieldOf(problem))),
  };
}

/**
 * The problem under the tenant's name. Its `text` has the file, and the value as it is written there.
 * @param problem of a field below `spec`
 */
export function inFile({ file, tenantId, spec }: Stated, problem: FieldProblem) {
  const { message } = problem;
  const field = shortened(problem.field.replace(/^spec/, tenantId), errorLimits.fieldCharacters);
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

export function sequentialRequests(input: SpecInput, names: readonly FieldName[]): SpecInput[] {
  const isVersion = (name: FieldName): boolean => specFields[name].change === 'patch';
  const replaces = names.some((name) => !['update', 'patch'].includes(specFields[name].change));
  const parts = replaces ? [names.filter((name) => !isVersion(name)), names.filter(isVersion)] : [names];
  return parts
    .filter((part) => part.length > 0)
    .map((part) => Object.fromEntries(part.map((name) => [name, input[name]])) as SpecInput);
}
