// Writes a tenant's descriptor: the copy of its DynamoDB items in the backup bucket, from which the table can be
// rebuilt or the tenant failed over. Each write has a sequence number, which the record stores too. A descriptor with a
// higher number than the record shows that the table has lost data, and is not replaced by that record.

import { backupNamed, withLaterKeep } from '../../../../../contracts/api/backups/backup.ts';
import { ConflictError, ControlPlaneError } from '../../../../../contracts/lib/errors.ts';
import type { Log } from '../../../../../contracts/lib/log.ts';
import type { Descriptors } from '../../../../engine/ports/buckets.ts';
import type { Clock } from '../../../../engine/ports/clock.ts';
import type { MetricSink } from '../../../../engine/ports/metrics.ts';
import type { KeyVault } from '../../../../engine/ports/pki.ts';
import type { TenantStore } from '../../../../engine/ports/tenant-store.ts';
import { updateTenant } from '../../../../engine/update-tenant.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { type Tombstone, withoutPasswords } from '../../../../model/tombstone.ts';
import {
  amendedState,
  type Descriptor,
  descriptorState,
  isAhead,
  isDeleted,
  isDescriptorDue,
  newerThan,
  sequenceOf,
} from '../../../2-records/backup/descriptor.ts';
import { authoritiesOf } from '../../../2-records/certificates/ca.ts';
import { mergedPki } from '../../../2-records/certificates/merged-pki.ts';

export interface DescriptorDeps {
  readonly store: Pick<
    TenantStore,
    'get' | 'save' | 'appendEvent' | 'listTombstones' | 'listBackups' | 'listClients'
  >;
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
    // The later of two concurrent writers has the newer record, but may lose in the bucket.
    await write(deps, tenantId).catch((error: unknown) =>
      error instanceof ConflictError ? write(deps, tenantId) : Promise.reject(error),
    );
  } catch (error) {
    if (!(error instanceof ControlPlaneError && (error.retryable || error.code === 'conflict'))) throw error;
    deps.log.warn(`The descriptor was not written: ${error.message}`, { tenantId });
  }
}

async function write(deps: DescriptorDeps, tenantId: string): Promise<void> {
  const { store, descriptors, clock } = deps;
  // The descriptor is read before the table. Otherwise a concurrent writer would look like a loss of the table.
  const stored = await descriptors.get(tenantId);
  const [known, tombstones] = await Promise.all([store.get(tenantId), store.listTombstones(tenantId)]);
  if (known === undefined || !isDescriptorDue(known, clock.now())) return;
  if (stored?.descriptor && isAhead(stored.descriptor, { tenant: known, tombstones })) {
    deps.metrics?.fleet({ Blocked: 1 });
    deps.log.warn('Blocked: the record is older than its descriptor in the bucket. Run nanny rebuild.', {
      tenantId,
    });
    return amend(deps, known, stored.descriptor, stored.etag);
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
  const descriptor = {
    formatVersion: 1 as const,
    writtenAt: at,
    tenant,
    tombstones: tombstonesFor(tenant, tombstones),
    backups,
    clients,
  };
  await put(deps, descriptor, stored);
  // Only now does the record say which state the bucket has, unless another write has begun meanwhile. After a crash
  // before this point, the descriptor is still due.
  const state = descriptorState(tenant);
  await updateTenant(deps, tenant, (newest: TenantRecord) =>
    newest.descriptor?.at === at && sequenceOf(newest) === sequenceOf(tenant)
      ? { ...newest, descriptor: { ...newest.descriptor, state } }
      : undefined,
  );
}

/** A purge erases only the descriptors of its own tenant, so those of later tenants must not have its passwords. */
const tombstonesFor = ({ id }: TenantRecord, tombstones: readonly Tombstone[]): Tombstone[] =>
  tombstones.map((tombstone) => (tombstone.id === id ? tombstone : withoutPasswords(tombstone)));

/** The CA keys are written before the descriptor and removed after it, so that it never names a key that is missing. */
async function put(
  deps: DescriptorDeps,
  descriptor: Descriptor,
  before: { readonly descriptor?: Descriptor | undefined; readonly etag: string } | undefined,
): Promise<void> {
  const { descriptors, vault } = deps;
  const { tenantId } = descriptor.tenant;
  const authorities = authoritiesOf(descriptor.tenant);
  for (const { certificate, caKey } of authorities) {
    await descriptors.putCaKey(tenantId, certificate, await vault.decrypt(tenantId, 'ca', caKey));
  }
  await descriptors.put(descriptor, before?.etag);
  await removeCaKeys(deps, before?.descriptor, authorities);
}

/**
 * For a record that is older than its descriptor. A revocation must not wait for a rebuild, so the record's certificate
 * state and client certificates are merged into the descriptor. The rest of the descriptor stays as it is.
 */
async function amend(deps: DescriptorDeps, known: TenantRecord, descriptor: Descriptor, etag: string) {
  const [described, state] = [newerThan(known, descriptor)?.tenant, amendedState(known)];
  if (!described?.pki || known.descriptor?.state === state || isDeleted(described, descriptor.tombstones))
    return;
  const now = deps.clock.now();
  const pki = mergedPki(described.pki, known.pki, now);
  const listed = new Set(descriptor.clients.map(({ serialNumber }) => serialNumber));
  const addedClients = (await deps.store.listClients(known.tenantId)).filter(
    (each) => !listed.has(each.serialNumber),
  );
  if (pki !== described.pki || addedClients.length > 0) {
    // No version of the record has the merged state, so the sequence number rises to make all of them count as outdated.
    const tenant = {
      ...described,
      pki,
      descriptor: { ...described.descriptor!, sequence: sequenceOf(described) + 1 },
    };
    await put(
      deps,
      { ...descriptor, tenant, clients: [...descriptor.clients, ...addedClients] },
      { descriptor, etag },
    );
  }
  await updateTenant(deps, known, (newest) =>
    sequenceOf(newest) === sequenceOf(known)
      ? { ...newest, descriptor: { sequence: sequenceOf(known), at: now.toISOString(), state } }
      : undefined,
  );
}

/**
 * Marks the descriptor of a deleted tenant, and removes its CA keys. Only a tombstone (the record of a deleted tenant)
 * counts as a deletion, because a record that is merely missing may have been lost. The descriptor itself outlives the
 * backups: a copy of the bucket may keep those for longer, and a later tenant of the name must not reuse their S3 keys.
 */
async function noteDeletion(deps: DescriptorDeps, tenantId: string): Promise<void> {
  const { store, descriptors, clock } = deps;
  const tombstones = await store.listTombstones(tenantId);
  const stored = tombstones.length === 0 ? undefined : await descriptors.get(tenantId);
  const before = stored?.descriptor;
  if (before === undefined || !isDeleted(before.tenant, tombstones)) return;
  const backups = await store.listBackups(tenantId);
  if (isDeleted(before.tenant, before.tombstones)) {
    // The deletion is noted already. But a user may still change until when a snapshot is kept.
    const marked = before.backups.map((each) => withLaterKeep(each, backupNamed(backups, each.backupId)));
    if (marked.some((each, n) => each !== before.backups[n]))
      await descriptors.put({ ...before, backups: marked }, stored?.etag);
    return;
  }
  await removeCaKeys(deps, before, []);
  const writtenAt = clock.now().toISOString();
  await descriptors.put(
    { ...before, writtenAt, tombstones: tombstonesFor(before.tenant, tombstones), backups, clients: [] },
    stored?.etag,
  );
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
