import type { Backup } from '../../../contracts/api/backups/backup.ts';
import { versionToRun } from '../../../contracts/etcd/substitute.ts';
import { detailsOf, hasMoved } from '../../engine/activity-of.ts';
import { forEachTenant } from '../../engine/each-tenant.ts';
import type { Clock } from '../../engine/ports/clock.ts';
import type { TenantStore } from '../../engine/ports/tenant-store.ts';
import { wantedSpec } from '../../features/1-cluster/operations/deferred.ts';
import { isTooNew, versionOf } from '../../features/1-cluster/versions/version-rules.ts';
import type { CustomResourceAnswer, CustomResourceEvent } from '../../model/custom-resource.ts';
import { membersOf } from '../../model/members.ts';
import type { TenantRecord } from '../../model/record/tenant.ts';
import { nameList } from '../shared/name-list.ts';
import { guardDeploy } from './guard-deploy.ts';

export const versionGuardType = 'Custom::EtcdVersionGuard';

interface GuardDeps {
  readonly store: Pick<TenantStore, 'idsInCell' | 'get' | 'listBackups'>;
  readonly clock: Pick<Clock, 'now'>;
}

const versionsIn = (properties: Record<string, unknown>): string[] =>
  String(properties.EtcdVersions).split(',');
const canRun = (image: readonly string[], version: string): boolean =>
  versionToRun(version, image) !== undefined;
const canOpen = (image: readonly string[], writer: string): boolean =>
  image.some((version) => !isTooNew(writer, version));

/** Refuses an image with which a tenant of the cell could not start a member or a worker, or open a snapshot that it keeps. */
export function guardVersions(event: CustomResourceEvent, deps: GuardDeps): Promise<CustomResourceAnswer> {
  const image = versionsIn(event.ResourceProperties);
  return guardDeploy(event, `etcd-${image.join('-')}`, () => refusalOf(image, event, deps));
}

async function refusalOf(
  image: readonly string[],
  event: CustomResourceEvent,
  deps: GuardDeps,
): Promise<string | undefined> {
  // Only what this update takes away counts. Otherwise one stranded tenant would fail every deploy.
  const before = event.RequestType === 'Update' ? versionsIn(event.OldResourceProperties) : undefined;
  const isLost = (version: string): boolean =>
    !canRun(image, version) && (!before || canRun(before, version));
  const isUnreadable = (writer: string): boolean => !canOpen(image, writer) && canOpen(before ?? [], writer);

  const tenantIds = await deps.store.idsInCell(String(event.ResourceProperties.Cell));
  const stranded = new Map<string, string[]>();
  await forEachTenant(
    deps,
    tenantIds.map((tenantId) => ({ tenantId })),
    async (tenant) => {
      const snapshots = before?.some(isUnreadable) ? await neededSnapshots(tenant, deps) : [];
      const snapshot = snapshots.find(({ etcdVersion }) => isUnreadable(etcdVersion));
      const lost = neededVersions(tenant).filter(isLost);
      if (snapshot)
        lost.push(`snapshot ${snapshot.kept?.name ?? snapshot.backupId} of ${snapshot.etcdVersion}`);
      if (lost.length > 0) stranded.set(tenant.tenantId, lost);
    },
  );
  return stranded.size === 0 ? undefined : refusal(stranded);
}

/** The snapshots that are kept on request, and the one from which a hibernated tenant wakes. */
async function neededSnapshots(tenant: TenantRecord, { store, clock }: GuardDeps): Promise<Backup[]> {
  const wakesFrom = detailsOf(tenant, 'hibernated')?.source.key;
  const backups = await store.listBackups(tenant.tenantId);
  return backups.filter(({ key, kept }) => key === wakesFrom || (kept && new Date(kept.until) > clock.now()));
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
  return (
    'The member image would lack the etcd version of these tenants and every later patch release of it, so they could ' +
    `not be repaired, woken or restored: ${nameList(names)}. Keep the version in the ` +
    'setting etcdVersions or etcdPatches (on the local cloud: nanny local fetch <version>), or change these tenants ' +
    'first: nanny upgrade <tenant> --version <version>. For a lower minor version, wake a hibernated tenant before, ' +
    'and release the kept snapshots of the higher one'
  );
}
