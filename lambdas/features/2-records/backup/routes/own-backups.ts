// Selects the backups that the API shows for a tenant, and says when each expires. Backups are stored by name, so some
// may belong to deleted tenants of that name, each of which has left a *tombstone*.

import type * as z from 'zod';
import { type Backup, backupSchema } from '../../../../../contracts/api/backups/backup.ts';
import { isKeptAt } from '../../../../../contracts/api/backups/kept-at.ts';
import {
  expiriesOfBackups,
  newestUsable,
  type RetentionPolicy,
} from '../../../../../contracts/api/backups/retention.ts';
import { describeShortened, shortenedBy } from '../../../../../contracts/api/backups/shortened.ts';
import { NotFoundError } from '../../../../../contracts/lib/errors.ts';
import { isoTimeSchema } from '../../../../../contracts/spec/names.ts';
import type { ApiDeps } from '../../../../api-kit/deps.ts';
import { unknownTenant } from '../../../../api-kit/tenant-access.ts';
import { hasActivity } from '../../../../engine/activity-of.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { backupsEndOf, isBackupOf, type Tombstone } from '../../../../model/tombstone.ts';
import { reachOf } from '../catalogue/own.ts';
import { withSuspects } from '../plan/mismatch.ts';
import { withDisputed } from '../plan/suspect.ts';

export const listedBackupSchema = backupSchema.extend({
  expiresAt: isoTimeSchema
    .nullable()
    .describe(
      'Retention may delete it from then on. Null while it is needed beyond its dates, such as the newest, or that of a hibernated tenant.',
    ),
});

export interface OwnBackups {
  /** Undefined if it is deleted. */
  readonly tenant: TenantRecord | undefined;
  /** Newest first. */
  readonly tombstones: readonly Tombstone[];
  readonly backups: readonly Backup[];
}

/** The backups that the current tenant of this name, or else the last one, can restore. @throws NotFoundError */
export async function ownBackups({ store }: Pick<ApiDeps, 'store'>, tenantId: string): Promise<OwnBackups> {
  const [tenant, all] = await Promise.all([store.get(tenantId), store.listBackups(tenantId)]);
  // An existing tenant sees the backups of a deleted one only if it was restored from that tenant (`continues`).
  const tombstones = tenant && !tenant.continues ? [] : await store.listTombstones(tenantId);
  const first = tenant === undefined ? (tombstones[0]?.incarnations?.first ?? 1) : reachOf(tenant);
  const backups = withDisputed(tenant, withSuspects(all)).filter(({ incarnation }) => incarnation >= first);
  if (tenant === undefined && backups.length === 0) throw unknownTenant(tenantId);
  return { tenant, tombstones, backups };
}

/** An existing tenant's own backups expire by its retention policy, and those of a deleted tenant by its tombstone. */
export function withExpiries(
  { tenant, tombstones, backups }: OwnBackups,
  now: Date,
): z.infer<typeof listedBackupSchema>[] {
  const own = backups.filter(({ incarnation }) => incarnation >= (tenant?.firstIncarnation ?? 1));
  const expiries = tenant && expiriesOfBackups(own, tenant.spec, now);
  // No snapshot supersedes this one before the tenant is woken.
  const resting = tenant && hasActivity(tenant, 'hibernated') ? newestUsable(own) : undefined;
  return backups.map((backup) => {
    if (backup === resting && !isKeptAt(backup, now)) return { ...backup, expiresAt: null };
    const tombstone = tombstones.find((each) => isBackupOf(each, backup));
    const expiresAt = expiries?.has(backup.backupId)
      ? expiries.get(backup.backupId)
      : tombstone && backupsEndOf(tombstone, [backup]);
    return { ...backup, expiresAt: expiresAt ?? null };
  });
}

/** Says which snapshots the change makes expire sooner. Undefined if there are none. */
export async function shorteningOf(
  { store, clock }: Pick<ApiDeps, 'store' | 'clock'>,
  tenant: TenantRecord,
  after: RetentionPolicy | 'deletion',
): Promise<string | undefined> {
  const backups = mayShorten(tenant.spec, after) ? await store.listBackups(tenant.tenantId) : [];
  return shorteningIn(backups, tenant, after, clock.now());
}

/** The same for backups that have been read. */
export function shorteningIn(
  backups: readonly Backup[],
  { spec, firstIncarnation = 1 }: TenantRecord,
  after: RetentionPolicy | 'deletion',
  now: Date,
): string | undefined {
  if (!mayShorten(spec, after)) return undefined;
  const own = backups.filter(({ incarnation }) => incarnation >= firstIncarnation);
  const shortened = shortenedBy(own, spec, after, now);
  return shortened.length === 0 ? undefined : describeShortened(shortened);
}

const mayShorten = (before: RetentionPolicy, after: RetentionPolicy | 'deletion'): boolean =>
  after === 'deletion' ||
  after.monthlyBackups < before.monthlyBackups ||
  after.backup.pointInTimeHours < before.backup.pointInTimeHours;

/** The backups of the deleted tenant with this id. @throws NotFoundError */
export async function backupsOfDeleted(
  { store }: Pick<ApiDeps, 'store'>,
  tenantId: string,
  id: string,
): Promise<OwnBackups> {
  const tombstone = (await store.listTombstones(tenantId)).find((each) => each.id === id);
  if (tombstone === undefined)
    throw new NotFoundError(
      `There is no deleted tenant "${tenantId}" with the id ${id}. List them: nanny deleted ${tenantId}`,
    );
  const backups = (await store.listBackups(tenantId)).filter((each) => isBackupOf(tombstone, each));
  return { tenant: await store.get(tenantId), tombstones: [tombstone], backups };
}
