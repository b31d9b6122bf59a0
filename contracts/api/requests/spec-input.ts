import * as z from 'zod';
import { minorOf } from '../../etcd/versions.ts';
import { type FieldProblem, InvalidRequestError } from '../../lib/errors.ts';
import { isSameValue } from '../../lib/same-value.ts';
import { compareVersions } from '../../lib/version-order.ts';
import { accessFields } from '../../spec/access-fields.ts';
import { defaultOf, type FieldName, fieldsOfSpec, specFields, type TenantSpec } from '../../spec/spec.ts';
import type { AnyField } from '../../spec/spec-field.ts';
import { clientCaProblems } from '../pki/client-cas.ts';
import { chooseVersion, type VersionCatalog, versionProblem } from './choose-version.ts';
import { contradictions } from './contradictions.ts';
import { problemsOf } from './issues.ts';
import { newValueProblems } from './new-values.ts';

type Sent<F> = F extends { readonly input: infer I extends z.ZodType }
  ? I
  : F extends { readonly schema: infer S extends z.ZodType }
    ? F extends { readonly clearable: true }
      ? z.ZodNullable<S>
      : S
    : never;

/** A spec as callers send it. Every field is optional, the version may be a minor version, and null clears a field. */
export const specInputSchema = z
  .strictObject(
    Object.fromEntries(
      // Omit the defaults for old records, because an omitted field requests no change.
      fieldsOfSpec.map(([name, { schema, input = schema, clearable }]) => [
        name,
        clearable ? input.nullable() : input,
      ]),
    ) as unknown as { readonly [K in FieldName]: Sent<(typeof specFields)[K]> },
  )
  .partial();

export type SpecInput = z.infer<typeof specInputSchema>;

/** Merges the sent fields into the spec. Null removes a field; in a nested field, only the sent parts change. */
function withSent(spec: Partial<TenantSpec>, sent: SpecInput, names: readonly FieldName[]): TenantSpec {
  const next: Record<string, unknown> = { ...spec };
  for (const name of names) {
    const value = sent[name];
    if (value === undefined) continue;
    if (value === null) delete next[name];
    else next[name] = isInParts(name) ? { ...(spec[name] as object), ...(value as object) } : value;
  }
  return next as TenantSpec;
}

const isInParts = (name: FieldName): boolean => 'inParts' in specFields[name];

/** Fargate's own disk, GiB: 21 is what an override must at least ask for, 200 its maximum. */
const ephemeralGiB = { min: 21, max: 200 } as const;

/** Space for the database, its defragmented copy and the WAL: 2.2 × quota + 0.5 GiB. */
export const diskForQuotaGiB = (quotaMiB: number): number => (2.2 * quotaMiB) / 1024 + 0.5;

function resolve(input: SpecInput, version: string): TenantSpec {
  const defaults = fieldsOfSpec.flatMap(([name]) => {
    const value = defaultOf(name, input);
    return value === undefined ? [] : [[name, value]];
  });
  const spec = withSent(
    Object.fromEntries(defaults),
    input,
    fieldsOfSpec.map(([name]) => name),
  );
  const needsShared = input.grpc === undefined && leastForNativeGrpc(version) !== undefined;
  return { ...spec, version, ...(needsShared && { grpc: 'shared' }) };
}

/** Checks the rules that involve several fields, on the complete spec after the merge. */
export const crossProblems = (spec: TenantSpec): FieldProblem[] => [
  ...diskProblems(spec),
  ...grpcProblems(spec),
];

/** Earlier releases do not check the revocation list on the native gRPC server (`ConfigureCRLVerification` in embed/serve.go). */
const firstWithNativeGrpc = ['3.5.33', '3.6.14', '3.7.1'];

/** The release that native gRPC needs, if this version is older. */
const leastForNativeGrpc = (version: string): string | undefined =>
  firstWithNativeGrpc.find(
    (first) => minorOf(first) === minorOf(version) && compareVersions(version, first) < 0,
  );

function grpcProblems({ grpc, version }: TenantSpec): FieldProblem[] {
  // The construct checks a spec before a version is chosen.
  if (grpc !== 'native' || !/^\d+\.\d+\.\d+$/.test(version)) return [];
  const least = leastForNativeGrpc(version);
  if (least === undefined) return [];
  const message = `cannot be native with etcd ${version}, which would accept revoked certificates: use ${least} or later`;
  return [{ field: 'spec.grpc', message }];
}

function diskProblems(spec: TenantSpec): FieldProblem[] {
  if (spec.volume === 'ephemeral' && spec.storageGiB < ephemeralGiB.min) {
    const { min, max } = ephemeralGiB;
    return [{ field: 'spec.storageGiB', message: `must be from ${min} to ${max} when volume is ephemeral` }];
  }
  const needed = diskForQuotaGiB(spec.quotaMiB);
  if (spec.storageGiB >= needed) return [];
  const message =
    `is too small for a quota of ${spec.quotaMiB} MiB: it needs 2.2 × quota + 0.5 GiB = ${needed.toFixed(1)} GiB; ` +
    `set storageGiB to ${Math.ceil(needed)} or more, or lower quotaMiB`;
  return [{ field: 'spec.storageGiB', message }];
}

/** The fields that are valid individually, so that cross-field checks run even when other fields are invalid. */
function goodFields(raw: unknown): SpecInput {
  if (typeof raw !== 'object' || raw === null) return {};
  const good = Object.entries(specInputSchema.shape).flatMap(([name, schema]) => {
    const parsed = schema.safeParse((raw as Record<string, unknown>)[name]);
    return parsed.success && parsed.data !== undefined ? [[name, parsed.data]] : [];
  });
  return Object.fromEntries(good) as SpecInput;
}

export interface ReadSpec {
  /** As sent, valid fields only. */
  readonly input: SpecInput;
  /** The same with the exact version that a minor stands for. */
  readonly resolved: SpecInput;
  /** With defaults; only to be used when there are no problems. */
  readonly spec: TenantSpec;
  readonly problems: readonly FieldProblem[];
}

/**
 * Reads a spec for a new tenant and finds everything that is wrong with it.
 * @param defaults of the deployment, which take precedence over those of the fields
 */
export function readSpec(raw: unknown, catalog: VersionCatalog, defaults: SpecInput = {}): ReadSpec {
  const parsed = specInputSchema.safeParse(raw === undefined ? {} : raw);
  const problems = parsed.success ? [] : problemsOf(parsed.error, 'spec');
  const input = goodFields(raw);
  const version = chooseVersion(catalog, input.version);
  if (!version.ok) problems.push({ field: 'spec.version', message: version.message });
  const spec = resolve({ ...defaults, ...input }, version.ok ? version.version : catalog.default);
  const resolved = version.ok && input.version !== undefined ? { ...input, version: version.version } : input;
  const bad = new Set(problems.map((problem) => problem.field));
  const crossable = !['spec.storageGiB', 'spec.volume', 'spec.quotaMiB'].some((field) => bad.has(field));
  // The stored spec of an existing tenant is not known here: the rules are checked if the request has all they need.
  const isComplete = input.storageGiB !== undefined && (input.quotaMiB ?? input.volume) !== undefined;
  if (crossable && isComplete) problems.push(...crossProblems(spec));
  problems.push(...contradictions(input), ...clientCaProblems(input.clientCas));
  return { input, resolved, spec, problems };
}

/** What every deployment would refuse in these valid fields of a new tenant. */
export function newSpecProblems(input: SpecInput): FieldProblem[] {
  const message = input.version === undefined ? undefined : versionProblem(input.version);
  return [
    ...(message === undefined ? [] : [{ field: 'spec.version', message }]),
    ...crossProblems(resolve(input, input.version ?? '')),
    ...contradictions(input),
    ...clientCaProblems(input.clientCas),
    ...newValueProblems(input),
  ];
}

/** @throws InvalidRequestError if individually valid fields conflict */
export function requireFitting(spec: TenantSpec): TenantSpec {
  const problems = crossProblems(spec);
  if (problems.length === 0) return spec;
  const all = problems.map(({ field, message }) => `${field} ${message}`);
  throw new InvalidRequestError(`The fields of this spec conflict: ${all.join('; ')}.`, problems);
}

/** The spec of an existing tenant with the named fields as they were sent. */
export const withFields = (
  current: TenantSpec,
  { resolved }: Pick<ReadSpec, 'resolved'>,
  names: readonly FieldName[],
): TenantSpec => withSent(current, resolved, names);

/**
 * The fields of `input` that differ from the tenant's spec. An omitted field requests no change, so a repeated request
 * stays idempotent after the defaults have changed. A minor version matches any of its patch releases.
 */
export function changedFields(input: SpecInput, current: TenantSpec): FieldName[] {
  const names = Object.keys(input) as FieldName[];
  const wanted = withSent(current, input, names);
  return names.filter((name) =>
    name === 'version' && input.version !== undefined
      ? current.version !== input.version && !current.version.startsWith(`${input.version}.`)
      : !isSameValue(meaningOf(name, wanted), meaningOf(name, current)),
  );
}

function meaningOf(name: FieldName, spec: TenantSpec): unknown {
  const { meaning } = specFields[name] as AnyField;
  return meaning === undefined || spec[name] === undefined ? spec[name] : meaning(spec[name] as never);
}

/**
 * The spec that a CloudFormation template requests: `stated` is the new template's, `former` the previous one's.
 * Fields only in `former` return to their defaults. Fields in neither are kept, even if they were changed by other
 * means.
 */
export function withDropped(
  stated: Readonly<Record<string, unknown>>,
  former: Readonly<Record<string, unknown>>,
): Record<string, unknown> {
  const spec = { ...stated };
  for (const [name, { inParts, clearable, formerDefault }] of fieldsOfSpec) {
    // These defaults have changed over time, so applying today's would be a change that nobody has requested.
    if (name === 'version' || formerDefault !== undefined) continue;
    // Authentication stays as it is, and the API decides what omitted users mean.
    if (name in accessFields || former[name] === undefined) continue;
    const value = clearable ? null : defaultOf(name, stated);
    if (inParts) {
      const parts = Object.keys(former[name] as object).map((part) => [part, (value as never)[part]]);
      spec[name] = { ...Object.fromEntries(parts), ...(stated[name] as object | undefined) };
    } else if (stated[name] === undefined) spec[name] = value;
  }
  return spec;
}
