/** Turns a wanted spec into the requests that give it to an existing tenant. */
import { compareValues } from '../../../../contracts/api/requests/adjustments.ts';
import type { VersionCatalog } from '../../../../contracts/api/requests/choose-version.ts';
import { keptValues } from '../../../../contracts/api/requests/declaration.ts';
import { refuseProblems } from '../../../../contracts/api/requests/issues.ts';
import { readSpec, type SpecInput } from '../../../../contracts/api/requests/spec-input.ts';
import { readFields } from '../../../../contracts/api/values/fields.ts';
import type { FieldProblem } from '../../../../contracts/lib/errors.ts';
import { type FieldName, isWork, type TenantSpec } from '../../../../contracts/spec/spec.ts';
import { deferredOf, wantedSpec } from '../../../features/1-cluster/operations/deferred.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { fieldsChangedBy, givesAccess, withOmittedUsers } from './access-change.ts';
import type { Plan } from './plan-schema.ts';

export interface Requests {
  readonly specs: readonly SpecInput[];
  readonly kept: Plan['kept'];
}

const only = (input: SpecInput, isWanted: (name: FieldName) => boolean): SpecInput =>
  Object.fromEntries(Object.entries(input).filter(([name]) => isWanted(name as FieldName)));

/** The fields as the API reads them in a request, and everything that is wrong with them. */
export function readWanted(raw: unknown, versions: VersionCatalog) {
  const typed = readFields(raw, 'spec');
  const { input, problems } = readSpec(typed.value, versions);
  return { input, problems: [...typed.problems, ...problems] };
}

/** The tenant's values that are above the declared ones. While it is autoscaled, its size is nobody's choice. */
function higherValues(input: SpecInput, spec: TenantSpec) {
  const names = ['storageGiB', 'quotaMiB', ...(spec.autoscale ? [] : (['size'] as const))] as const;
  const higher = names.filter((name) => compareValues(name, input[name] ?? spec[name], spec[name]) < 0);
  return Object.fromEntries(higher.map((name) => [name, spec[name]]));
}

/** Only the fields that differ are sent. @throws InvalidRequestError */
export function requestsToDeclare(
  tenant: TenantRecord,
  raw: unknown,
  versions: VersionCatalog,
  { keepHigher, keepUsers }: Partial<Record<'keepHigher' | 'keepUsers', boolean | undefined>>,
): Requests {
  const spec = wantedSpec(tenant);
  const { input, problems } = readWanted(raw, versions);
  const adjusted = keptValues(input, { ...tenant, spec });
  const kept: typeof adjusted = { ...adjusted, ...(keepHigher && higherValues(input, spec)) };
  const wanted = { ...(keepUsers ? input : withOmittedUsers(input, tenant)), ...kept };
  const changed = fieldsChangedBy(wanted, tenant);
  // A declaration may repeat a value that no request can set now, such as a version that is no longer offered.
  const fieldOf = ({ field }: FieldProblem) => field.split('.')[1];
  const held = readSpec(
    only(input, (name) => !changed.includes(name)),
    versions,
  ).problems.map(fieldOf);
  refuseProblems(problems.filter((problem) => !held.includes(fieldOf(problem))));
  // Without the declared users, turning authentication on would create others instead of being refused.
  const isSent = (name: FieldName) =>
    changed.includes(name) || (name === 'users' && changed.includes('auth'));
  return {
    specs: changed.length === 0 ? [] : inOrder(only(wanted, isSent), changed),
    kept: Object.entries(kept).map(([field, value]) => {
      const name = field as keyof typeof kept;
      const cause = adjusted[name] === value ? tenant.adjustments![name]!.cause : 'user';
      return { field, declared: input[name], value, cause };
    }),
  };
}

/** Fields that do not differ are sent too, so that the answer names the operation that still works on them. */
export function requestsToChange(tenant: TenantRecord, raw: unknown, versions: VersionCatalog): Requests {
  const { input, problems } = readWanted(raw, versions);
  refuseProblems(problems);
  const changed = fieldsChangedBy(input, tenant);
  const isPatching = tenant.operation?.kind === 'patch' || deferredOf(tenant, 'patch') !== undefined;
  // The current version would ask for the newest image, which is no change of the spec.
  const sent = only(input, (name) => name !== 'version' || isPatching || changed.includes(name));
  return { specs: inOrder(sent, changed), kept: [] };
}

/**
 * A change of access comes before work on the members, so that it has an operation that reports its outcome. A version
 * changes alone (`workFor`), and last.
 */
function inOrder(input: SpecInput, changed: readonly FieldName[]): SpecInput[] {
  const work = changed.filter(isWork);
  if (work.length === 0) return [input];
  const isLast = (name: FieldName) => name === 'version' && work.includes(name) && work.length > 1;
  return [
    only(input, givesAccess),
    only(input, (name) => !givesAccess(name) && !isLast(name)),
    only(input, isLast),
  ].filter((spec) => Object.keys(spec).length > 0);
}
