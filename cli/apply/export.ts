import type { TenantDocument } from '../../client/api/documents.ts';
import { contradictions } from '../../contracts/api/requests/contradictions.ts';
import { keptValues } from '../../contracts/api/requests/declaration.ts';
import { changedFields, crossProblems } from '../../contracts/api/requests/spec-input.ts';
import { minorOf } from '../../contracts/etcd/versions.ts';
import { isSameValue } from '../../contracts/lib/same-value.ts';
import { defaultOf, fieldsOfSpec, type TenantSpec } from '../../contracts/spec/spec.ts';
import type { CommandContext } from '../terminal/context.ts';

export const exportHelp =
  'print the settings as a file for "nanny apply", without status, defaults and undeclared users';

export async function printExport(context: CommandContext, all: readonly TenantDocument[]): Promise<void> {
  // Once they are gone, the file would create them again.
  const tenants = all.filter(({ phase }) => phase !== 'deleting' && phase !== 'moved');
  for (const { tenantId, phase } of all.filter((tenant) => !tenants.includes(tenant)))
    context.progress(`"${tenantId}" is not exported, because it is ${phase}.`);
  if (tenants.some(({ spec, declaredUsers = [] }) => Object.keys(spec.users).length > declaredUsers.length))
    context.progress('Only declared users are exported. Applying the file leaves the others unchanged.');
  const file = { tenants: Object.fromEntries(tenants.map((each) => [each.tenantId, declarationOf(each)])) };
  // Loaded lazily because it delays the start of a command.
  const { toYaml } = await import('../output/yaml-output.ts');
  context.print(file, () => [{ verbatim: toYaml(file) }]);
}

export const declaredUsersOf = ({ spec, declaredUsers = [] }: TenantDocument): TenantSpec['users'] =>
  Object.fromEntries(declaredUsers.map((name) => [name, spec.users[name]!]));

/** Their defaults depend on the deployment. */
const alwaysExported = ['members', 'version', 'size'];

function declarationOf(tenant: TenantDocument): object {
  const spec = { ...requestedSpec(tenant), users: declaredUsersOf(tenant) };
  const declared: Record<string, unknown> = {};
  for (const [name, { inParts }] of fieldsOfSpec) {
    const usual = defaultOf(name, spec);
    const value = inParts ? differingParts(spec[name] as object, usual as object) : spec[name];
    if (alwaysExported.includes(name) || !(isSameValue(value, usual) || isSameValue(value, {})))
      declared[name] = value;
  }
  if (contradictions(spec).some(({ field }) => field === 'spec.size')) delete declared.size;
  // A minor version stays the same when the fleet is patched.
  return { ...declared, version: minorOf(spec.version) };
}

const differingParts = (value: object, usual: object): object =>
  Object.fromEntries(Object.entries(value).filter(([part, each]) => each !== usual[part as never]));

/** The spec without the control plane's own changes, as far as a declaration leaves those in place. */
function requestedSpec(tenant: TenantDocument): TenantSpec {
  const requested = Object.entries(tenant.adjustments ?? {})
    .map(([name, adjustment]) => ({ [name]: adjustment?.requested }))
    .filter((one) => changedFields({ ...one, ...keptValues(one, tenant) }, tenant.spec).length === 0);
  const spec: TenantSpec = Object.assign({}, tenant.spec, ...requested);
  return crossProblems(spec).length === 0 ? spec : tenant.spec;
}
