import * as z from 'zod';
import { backupSchema } from '../../../../contracts/api/backups/backup.ts';
import { fnv1a } from '../../../../contracts/lib/fnv1a.ts';
import { inOrder } from '../../../../contracts/lib/same-value.ts';
import { dayMs } from '../../../../contracts/lib/time-units.ts';
import { isoTimeSchema } from '../../../../contracts/spec/names.ts';
import { membersIn } from '../../../model/members.ts';
import { clientRecordSchema } from '../../../model/record/certificates.ts';
import { disputeOf } from '../../../model/record/consistency.ts';
import { type TenantRecord, tenantRecordSchema } from '../../../model/record/tenant.ts';
import { type Tombstone, tombstoneSchema } from '../../../model/tombstone.ts';

/**
 * A descriptor is a copy of a tenant's items in the backup bucket. With it and the CA keys, the bucket is enough to bring
 * the tenant back (docs/development/backup-format.md, "Descriptors").
 */
export const descriptorSchema = z.strictObject({
  formatVersion: z.literal(1),
  writtenAt: isoTimeSchema,
  /** The last tenant with this name. It stays here after its deletion. */
  tenant: tenantRecordSchema,
  tombstones: z.array(tombstoneSchema),
  backups: z.array(backupSchema),
  clients: z.array(clientRecordSchema),
});

export type Descriptor = z.infer<typeof descriptorSchema>;

/** Both prefixes are outside `tenantPrefix`, which is all that a member's credentials can reach. */
export const descriptorsPrefix = 'descriptors/';
export const caKeysPrefix = 'ca-keys/';

export const descriptorKey = (tenantId: string): string => `${descriptorsPrefix}${tenantId}.json`;

/** The name ends with the last characters of the certificate, which are part of its signature. */
export const caKeyKey = (tenantId: string, certificate: string): string =>
  `${caKeysPrefix}${tenantId}/${certificate.replaceAll(/-----[^-]+-----|[^A-Za-z0-9]/g, '').slice(-32)}.pem`;

/**
 * A summary of the facts that the descriptor must not miss. The record stores it after each write of the descriptor
 * (`descriptor.state`), so another write is due whenever it differs.
 */
export function descriptorState(tenant: TenantRecord): string {
  const { generation, incarnation, status, backups, pki, paused, deferred = [] } = tenant;
  return [
    generation,
    incarnation.number,
    ['creating', 'hibernated', 'deleting'].includes(status.phase) ? status.phase : '',
    membersIn(tenant, 'voting').map(({ name }) => name),
    backups?.last?.backupId,
    backups?.drilledAt,
    backups?.suspectMembers?.at(-1),
    pki?.validFrom,
    pki?.rollover?.phase,
    pki?.revoked?.number,
    pki?.clientsUntil,
    paused?.since,
    deferred.flatMap(({ operationId, wanted }) => (wanted ? operationId : [])),
    ...(pki?.issued === undefined ? [] : [pki.issued]),
    ...(tenant.health?.losses ?? []).map(({ id }) => `lost${id}`),
    ...(backups?.keptAt === undefined ? [] : [backups.keptAt]),
    ...(tenant.stackResources ?? []).map(({ resource }) => fnv1a(resource)),
    ...(disputeOf(tenant) ? ['disputed'] : []),
    ...(tenant.departure ? [tenant.departure.state] : []),
    ...(tenant.migration?.finishedAt ? ['finished'] : []),
    ...(tenant.users ? [usersSummary(tenant)] : []),
  ].join(' ');
}

/** The restarts that close watches wait for the descriptor, so their own progress must not outdate it. */
function usersSummary(tenant: TenantRecord): string {
  const { openWatches: _watches, waiting: _waiting, ...users } = tenant.users ?? {};
  return `users${fnv1a(inOrder(users)!)}`;
}

/** Whether there is a descriptor, and the users have been changed since. Each such change raises the generation. */
export function hasOlderUsers(tenant: TenantRecord): boolean {
  const { users, descriptor, generation } = tenant;
  if (users === undefined || descriptor?.state === undefined) return false;
  return !descriptor.state.startsWith(`${generation} `) && !descriptor.state.endsWith(usersSummary(tenant));
}

/**
 * A record that was restored to an earlier time must not overwrite the newer descriptor, and only adds its certificate
 * state to it. It then stores this summary instead of `descriptorState`, so the descriptor stays due.
 */
export const amendedState = ({ pki }: TenantRecord): string =>
  ['amended', pki?.validFrom, pki?.rollover?.phase, pki?.revoked?.number, pki?.issued].join(' ');

/** A descriptor is also written once a day, so that it reaches a copy of the bucket that was set up later. */
export function isDescriptorDue(tenant: TenantRecord, now: Date): boolean {
  const { pki, descriptor } = tenant;
  if (pki === undefined) return false;
  return descriptor?.state !== descriptorState(tenant) || now.getTime() - Date.parse(descriptor.at) > dayMs;
}

/**
 * Whether a write of the descriptor is due and has not begun, so that it will include every item stored until now. The
 * stored `state` is undefined from the beginning of a write until it has succeeded.
 */
export const isDescriptorPending = (tenant: TenantRecord): boolean =>
  tenant.descriptor === undefined ||
  ![undefined, descriptorState(tenant), amendedState(tenant)].includes(tenant.descriptor.state);

export const isDeleted = (tenant: TenantRecord, tombstones: readonly Tombstone[]): boolean =>
  tombstones.some(({ id }) => id === tenant.id);

/**
 * Whether the descriptor has information that the table has lost. Such a descriptor is never overwritten.
 * @param table the tenant's record and tombstones in the table
 */
export function isAhead(
  descriptor: Descriptor,
  table: { readonly tenant: TenantRecord | undefined; readonly tombstones: readonly Tombstone[] },
): boolean {
  const { tenant } = table;
  const described = descriptor.tenant;
  // The same tenant: the descriptor knows of its deletion, or was written from a later version of the record.
  if (tenant !== undefined && tenant.id === described.id) {
    return isDeleted(tenant, descriptor.tombstones) || sequenceOf(described) > sequenceOf(tenant);
  }
  // IDs sort by time, so this descriptor is of a later tenant with the same name.
  if (tenant !== undefined && described.id > tenant.id) return true;
  // The table does not have the described tenant. Unless it was deleted, the table has lost it.
  return !isDeleted(described, [...table.tombstones, ...descriptor.tombstones]);
}

/** Grows with each write of the descriptor. */
export const sequenceOf = ({ descriptor }: TenantRecord): number => descriptor?.sequence ?? 0;

/** The descriptor, if it describes this very tenant and the record is older than it. */
export const newerThan = (
  tenant: TenantRecord,
  descriptor: Descriptor | undefined,
): Descriptor | undefined =>
  descriptor && descriptor.tenant.id === tenant.id && sequenceOf(descriptor.tenant) > sequenceOf(tenant)
    ? descriptor
    : undefined;
