import { ControlPlaneError } from '../../contracts/lib/errors.ts';
import type { Log } from '../../contracts/lib/log.ts';
import {
  authoritiesOf,
  type Descriptor,
  descriptorState,
  isAhead,
  isDeleted,
  isDescriptorDue,
  sequenceOf,
} from '../core/model/descriptor.ts';
import type { TenantRecord } from '../core/model/tenant.ts';
import type { Clock, Descriptors, KeyVault, MetricSink, TenantStore } from '../core/ports.ts';
import { updateTenant } from '../core/reconcile/update-tenant.ts';

export interface DescriptorDeps {
  readonly store: Pick<TenantStore, 'get' | 'save' | 'listTombstones' | 'listBackups' | 'listClients'>;
  readonly descriptors: Descriptors;
  readonly vault: Pick<KeyVault, 'decrypt'>;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics?: Pick<MetricSink, 'fleet'>;
}

/** Brings the tenant's descriptor and CA keys in the bucket up to date. After a transient error, the sweep asks again. */
export async function syncDescriptor(deps: DescriptorDeps, tenantId: string): Promise<void> {
  const tenant = await deps.store.get(tenantId);
  if (tenant === undefined) return noteDeletion(deps, tenantId);
  if (!isDescriptorDue(tenant, deps.clock.now())) return;
  try {
    await write(deps, tenantId);
  } catch (error) {
    if (!(error instanceof ControlPlaneError && (error.retryable || error.code === 'conflict'))) throw error;
    deps.log.warn(`The descriptor was not written: ${error.message}`, { tenantId });
  }
}

async function write(deps: DescriptorDeps, tenantId: string): Promise<void> {
  const { store, descriptors, vault, clock } = deps;
  // The descriptor is read before the table. Otherwise a concurrent writer would look like a loss of the table.
  const stored = await descriptors.get(tenantId);
  const [known, tombstones] = await Promise.all([store.get(tenantId), store.listTombstones(tenantId)]);
  if (known === undefined || !isDescriptorDue(known, clock.now())) return;
  if (stored?.descriptor && isAhead(stored.descriptor, { tenant: known, tombstones })) {
    deps.metrics?.fleet({ Blocked: 1 });
    deps.log.warn('Blocked: the record is older than its descriptor in the bucket. Run nanny rebuild.', {
      tenantId,
    });
    return;
  }
  // The table gets the new sequence number first. So a higher number in the bucket always means that the table lost data.
  const at = clock.now().toISOString();
  const { tenant, saved } = await updateTenant(deps, known, (newest) =>
    sequenceOf(newest) === sequenceOf(known) && newest.createdAt === known.createdAt
      ? { ...newest, descriptor: { sequence: sequenceOf(known) + 1, at } }
      : undefined,
  );
  if (tenant === undefined || !saved) return;
  const [backups, clients] = await Promise.all([store.listBackups(tenantId), store.listClients(tenantId)]);
  const authorities = authoritiesOf(tenant);
  for (const { certificate, caKey } of authorities) {
    await descriptors.putCaKey(tenantId, certificate, await vault.decrypt(tenantId, 'ca', caKey));
  }
  const descriptor = { formatVersion: 1 as const, writtenAt: at, tenant, tombstones, backups, clients };
  await descriptors.put(descriptor, stored?.etag);
  await removeCaKeys(deps, stored?.descriptor, authorities);
  const state = descriptorState(tenant);
  await updateTenant(deps, tenant, (newest: TenantRecord) =>
    newest.descriptor?.at === at && sequenceOf(newest) === sequenceOf(tenant)
      ? { ...newest, descriptor: { ...newest.descriptor, state } }
      : undefined,
  );
}

/**
 * Only a tombstone counts as a deletion. A record that is merely missing leaves the descriptor as it is. The descriptor
 * outlives the backups: a copy may keep those for longer, and a later tenant of the name must not reuse their keys.
 */
async function noteDeletion(deps: DescriptorDeps, tenantId: string): Promise<void> {
  const { store, descriptors, clock } = deps;
  const tombstones = await store.listTombstones(tenantId);
  const stored = tombstones.length === 0 ? undefined : await descriptors.get(tenantId);
  const before = stored?.descriptor;
  if (before === undefined || !isDeleted(before.tenant, tombstones)) return;
  if (isDeleted(before.tenant, before.tombstones)) return;
  await removeCaKeys(deps, before, []);
  const backups = await store.listBackups(tenantId);
  const writtenAt = clock.now().toISOString();
  await descriptors.put({ ...before, writtenAt, tombstones, backups, clients: [] }, stored?.etag);
}

async function removeCaKeys(
  { descriptors }: DescriptorDeps,
  before: Descriptor | undefined,
  needed: readonly { readonly certificate: string }[],
): Promise<void> {
  if (before === undefined) return;
  for (const { certificate } of authoritiesOf(before.tenant)) {
    if (needed.some((each) => each.certificate === certificate)) continue;
    await descriptors.removeCaKey(before.tenant.tenantId, certificate);
  }
}
