import type { TenantDocument } from '../../client/api/documents.ts';
import { deprecationOf, deprecationText, minorOf } from '../../contracts/etcd/versions.ts';
import type { CommandContext } from './context.ts';

/** The deprecated versions that these tenants use, each with its tenants and the steps that patch them. */
export function deprecationsOf(tenants: readonly TenantDocument[]) {
  const behind = tenants.flatMap(({ tenantId, deprecation }) =>
    deprecation ? [{ tenantId, ...deprecation }] : [],
  );
  return [...Map.groupBy(behind, ({ version }) => version)].map(([version, group]) => ({
    text: deprecationText(group[0]!),
    tenantIds: group.map(({ tenantId }) => tenantId),
    prerequisite: group[0]!.prerequisite,
    command: (group.length === 1 && group[0]!.command) || `nanny fleet patch --version ${minorOf(version)}`,
  }));
}

/** Warns if a request or a file names a deprecated version. */
export function warnOfDeprecated({ world }: CommandContext, versions: readonly (string | undefined)[]): void {
  for (const version of new Set(versions)) {
    const deprecation = version === undefined ? undefined : deprecationOf(version);
    if (deprecation)
      world.output.err(`Warning: ${deprecationText(deprecation)} Use ${deprecation.successor}.`);
  }
}

/** Warns if a tenant uses a deprecated version, with the steps that patch it in this deployment. */
export function warnOfDeprecation({ world }: CommandContext, { deprecation }: TenantDocument): void {
  if (deprecation) world.output.err(`Warning: ${deprecation.message}`);
}
