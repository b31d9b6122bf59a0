import { versionToRun } from '../../contracts/etcd/substitute.ts';
import { hasMoved } from '../engine/activity-of.ts';
import { forEachTenant } from '../engine/each-tenant.ts';
import { wantedSpec } from '../features/operations/deferred.ts';
import { versionOf } from '../features/versions/version-rules.ts';
import type { CustomResourceAnswer, CustomResourceEvent } from '../model/custom-resource.ts';
import { membersOf } from '../model/members.ts';
import type { TenantRecord } from '../model/tenant.ts';
import type { TenantStore } from '../ports/index.ts';
import { physicalId } from './guard.ts';

export const versionGuardType = 'Custom::EtcdVersionGuard';

const maxNamesShown = 8;

/** Refuses an image with which a tenant of the cell could not start a member or a worker. */
export async function guardVersions(
  event: CustomResourceEvent,
  deps: { readonly store: Pick<TenantStore, 'idsInCell' | 'get'> },
): Promise<CustomResourceAnswer> {
  const done = { status: 'SUCCESS', physicalId } as const;
  if (event.RequestType === 'Delete') return done;
  const runsWith = (properties: Record<string, unknown>, version: string): boolean =>
    versionToRun(version, String(properties.EtcdVersions).split(',')) !== undefined;
  // Only what this update takes away counts. Otherwise one stranded tenant would fail every deploy and its rollback.
  const isLost = (version: string): boolean =>
    !runsWith(event.ResourceProperties, version) &&
    (event.RequestType === 'Create' || runsWith(event.OldResourceProperties, version));

  const tenantIds = await deps.store.idsInCell(String(event.ResourceProperties.Cell));
  const stranded = new Map<string, string[]>();
  await forEachTenant(
    deps,
    tenantIds.map((tenantId) => ({ tenantId })),
    (tenant) => {
      const lost = neededVersions(tenant).filter(isLost);
      if (lost.length > 0) stranded.set(tenant.tenantId, lost);
    },
  );
  return stranded.size === 0 ? done : { ...done, status: 'FAILED', reason: refusal(stranded) };
}

/** An unfinished patch needs both its versions, because a recovery or a cancellation returns to the earlier one. */
function neededVersions(tenant: TenantRecord): string[] {
  if (hasMoved(tenant)) return [];
  const versions = [
    tenant.spec.version,
    wantedSpec(tenant).version,
    tenant.operation?.before?.version,
    ...membersOf(tenant).map(versionOf),
  ];
  return [...new Set(versions.filter((version) => typeof version === 'string'))];
}

function refusal(stranded: ReadonlyMap<string, readonly string[]>): string {
  const names = [...stranded].map(([tenantId, versions]) => `${tenantId} (${versions.join(', ')})`).sort();
  const more = names.length > maxNamesShown ? `, and ${names.length - maxNamesShown} more` : '';
  return (
    'The member image would lack the etcd version of these tenants and every later patch release of it, so they could ' +
    `not be repaired, woken or restored: ${names.slice(0, maxNamesShown).join(', ')}${more}. Keep the version in the ` +
    'setting etcdVersions or etcdPatches (on the local cloud: nanny local fetch <version>), or change these tenants ' +
    'first: nanny upgrade <tenant> --version <version>'
  );
}
