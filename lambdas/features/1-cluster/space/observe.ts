// Thresholds and checks for a database that approaches its quota. At the quota, etcd raises the alarm NOSPACE and refuses
// writes. A member's `made` is the spec that it was launched with, so its quota may differ from the tenant's spec.

import { reclaimShare } from '../../../../contracts/api/reclaim-share.ts';
import { leaderDataBytes } from '../../../../contracts/wire/data-size.ts';
import { statusOf } from '../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../engine/observe/observation.ts';
import { membersIn } from '../../../model/members.ts';
import type { MemberIn } from '../../../model/record/member.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

/** NOSPACE is disarmed only at or below this share. Just below the quota, the next writes would raise it again. */
export const disarmShare = 0.8;
/** If reclaiming space did not help, it is tried again only after this time. */
export const spaceAgainMs = 10 * 60_000;
/** etcd's own advice is not to go beyond 8 GiB. */
const largestQuotaMiB = 8192;

/** The largest quota that a disk can hold: 2.2 times the database (snapshots, WAL) and half a GiB. */
export const quotaLimitMiB = (storageGiB: number): number =>
  Math.min(largestQuotaMiB, Math.floor(((storageGiB - 0.5) * 1024) / 2.2));

/**
 * The voters whose quota is below the spec's. Empty if the disk of one of them cannot hold that quota: one member that
 * is over its quota raises NOSPACE for the whole cluster, so only new members help then.
 */
export function votersToEnlarge(tenant: TenantRecord): MemberIn<'voting'>[] {
  const { quotaMiB } = tenant.spec;
  const smaller = membersIn(tenant, 'voting').filter(({ made }) => made && made.quotaMiB < quotaMiB);
  return smaller.every(({ made }) => made && quotaLimitMiB(made.storageGiB) >= quotaMiB) ? smaller : [];
}

/** dbSize of the fullest voter that answers, as a share of the quota it was launched with. */
export function quotaUsed(tenant: TenantRecord, { nannies }: Observation): number {
  const shares = membersIn(tenant, 'voting').map(({ name, made }) => {
    const nanny = nannies[name];
    const dbSize = nanny?.reachable ? (nanny.status.self?.dbSize ?? 0) : 0;
    return dbSize / ((made?.quotaMiB ?? tenant.spec.quotaMiB) * 1024 * 1024);
  });
  return Math.max(0, ...shares);
}

export const hasNospace = (tenant: TenantRecord, observation: Observation): boolean =>
  membersIn(tenant, 'voting').some(({ name }) => {
    const status = statusOf(name, tenant, observation);
    return status?.self !== undefined && status.alarms.some(({ alarm }) => alarm === 'NOSPACE');
  });

export const nospaceReason = 'etcd raised the alarm NOSPACE: writes are refused';

/**
 * Whether etcd refuses writes and a repair can help now, so that it interrupts an operation. It cannot help with two
 * voters (`planSpaceReclaim`), or while the database needs the larger disks that the operation is bringing.
 */
export function isNospaceRepairDue(tenant: TenantRecord, observation: Observation, now: Date): boolean {
  const voters = membersIn(tenant, 'voting');
  if (voters.length === 2 || !hasNospace(tenant, observation)) return false;
  // These remedies need no pause between attempts: disarming the alarm, and giving voters the quota of the spec.
  if (quotaUsed(tenant, observation) <= disarmShare || votersToEnlarge(tenant).length > 0) return true;
  const wasTriedRecently = now.getTime() - Date.parse(tenant.space?.triedAt ?? '') < spaceAgainMs;
  return (
    !wasTriedRecently &&
    voters.every(({ made }) => made === undefined || made.quotaMiB >= tenant.spec.quotaMiB)
  );
}

/** The leader's `dbSizeInUse`, if it answers. */
export const dataBytesOf = ({ nannies }: Observation): number | undefined =>
  Object.values(nannies)
    .map((nanny) => (nanny.reachable ? leaderDataBytes(nanny.status) : undefined))
    .find((bytes) => bytes !== undefined);

/**
 * Why a lower quota is too small for the data, and what to do instead; undefined if it is large enough. Above
 * `reclaimShare`, a repair would raise the quota again at once.
 */
export function quotaTooSmall(quotaMiB: number, dataBytes = 0): string | undefined {
  const dataMiB = Math.ceil(dataBytes / 1024 ** 2);
  const neededMiB = Math.ceil(dataMiB / reclaimShare);
  if (quotaMiB >= neededMiB) return undefined;
  return (
    `${quotaMiB} MiB is too small for the ${dataMiB} MiB of data in the database, and etcd accepts no writes beyond its quota. ` +
    `Choose a quota of at least ${neededMiB} MiB, or delete keys and compact the history first`
  );
}
