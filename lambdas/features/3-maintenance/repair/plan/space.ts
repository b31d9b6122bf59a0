// Reclaims space in a database that is full (etcd's alarm NOSPACE, which stops writes), nearly full or fragmented. The
// remedies, in order:
//
//   1. Compact the older history (compaction.ts).
//   2. Defragment one member at a time, the leader last.
//   3. If that has freed enough, disarm NOSPACE. Otherwise compact all history, and defragment again.
//   4. Raise the quota as far as `nextQuotaMiB` allows. Under NOSPACE the members get it by a restart on the same disk.
//      Otherwise a resize replaces them.
//
// The progress is recorded in `remediation.space`.

import { reclaimShare } from '../../../../../contracts/api/reclaim-share.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { RepairStep } from '../../../../engine/step-sets.ts';
import { membersIn } from '../../../../model/members.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { windowOpens } from '../../../1-cluster/operations/window.ts';
import { describeCeiling, nextQuotaMiB } from '../../../1-cluster/space/growth.ts';
import { disarmShare, hasNospace, quotaUsed, votersToEnlarge } from '../../../1-cluster/space/observe.ts';
import { type QuorumView, statusOf, type Voter, waitSoon } from '../../membership/plan/index.ts';
import { nextInTurn, prepareForWork, transferLeadership } from '../../membership/plan/out-of-service.ts';
import { compactOlderHistory, compactWholeHistory, type History, hasCompacted } from './compaction.ts';

const MiB = 1024 * 1024;
const fragmentedShare = 0.45;
const fragmentedBytes = 100 * MiB;
/** A member is not blocked for a defragmentation that frees less than this. */
const worthBytes = 1 * MiB;
const worthShare = 0.05;
/**
 * A member does not answer while it is defragmented. The step `begin-defragment` therefore first records a deadline until
 * which its silence is excused (`busyUntil`), and the step `defragment` then starts the work. Each `defragment` may start it
 * from the beginning, so a deadline that was set longer ago than this is renewed first.
 */
const deadlineFreshMs = 60_000;

export interface Space {
  readonly nospace: boolean;
  /** dbSize of the fullest member, as a share of the quota. */
  readonly share: number;
  readonly fragmented: readonly string[];
}

/** How full and how fragmented the members' databases are, from the voters that answer. */
export function spaceOf(tenant: TenantRecord, observation: Observation): Space {
  const voters = membersIn(tenant, 'voting').flatMap((voter) => {
    const status = statusOf(voter.name, tenant, observation);
    return status?.self === undefined ? [] : [{ voter, self: status.self }];
  });
  return {
    nospace: hasNospace(tenant, observation),
    share: quotaUsed(tenant, observation),
    fragmented: voters
      .filter(({ self }) => {
        const unused = self.dbSize - self.dbSizeInUse;
        return unused > fragmentedBytes && unused > self.dbSize * fragmentedShare;
      })
      .map(({ voter }) => voter.name),
  };
}

export const isShortOfSpace = ({ nospace, share }: Space): boolean => nospace || share > reclaimShare;

/** Defragmentation that is not urgent waits for the tenant's window, because each member is out of service for a while. */
export const mayDefragment = (tenant: TenantRecord, { fragmented }: Space, now: Date): boolean =>
  fragmented.length > 0 && windowOpens(tenant.spec.maintenanceWindow, now) === undefined;

/** @returns undefined when there is enough space, or another repair has to go first */
export function planSpaceReclaim(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
): Decision<RepairStep> | undefined {
  const space = spaceOf(tenant, observation);
  const progress = tenant.remediation?.space;
  const hasBegun = progress !== undefined;
  if (!hasBegun && !isShortOfSpace(space) && !mayDefragment(tenant, space, now)) return undefined;
  // With two voters, neither may be unavailable (S1). A cluster has two only while it grows or shrinks, so that
  // finishes first, unless writes have stopped anyway.
  if (view.voters.length === 2 && !space.nospace) return undefined;
  // Only one member is out of service at a time.
  if (tenant.slowness?.out && !space.nospace) return undefined;
  const notHealthy = view.voters.length - view.healthy.length;
  if (notHealthy > 0)
    return waitSoon('wait-for-voters', 'space is reclaimed once all members are healthy', 5);

  const defragmenting = progress?.defragmenting;
  const member = view.voters.find(({ name }) => name === defragmenting?.member);
  if (defragmenting === undefined || member === undefined)
    return nextRemedy(tenant, observation, now, view, space);
  const isDeadlineFresh = now.getTime() - Date.parse(defragmenting.since) < deadlineFreshMs;
  return (
    // Under NOSPACE no client can write, so no time is spent on moving clients away from the member.
    (space.nospace ? undefined : prepareForWork(tenant, observation, now, view, member)) ??
    step({ kind: isDeadlineFresh ? 'defragment' : 'begin-defragment', member: member.name })
  );
}

/** The first remedy that still applies, while all voters are healthy and none is being defragmented. */
function nextRemedy(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
  space: Space,
): Decision<RepairStep> | undefined {
  // Under NOSPACE, a member whose quota is below that of the spec is restarted with the larger one. New members would need
  // ECS and Cloud Map, and minutes in which no client can write.
  const withOldQuota = space.nospace ? votersToEnlarge(tenant) : [];
  const toRestart = nextInTurn(withOldQuota, view);
  if (toRestart) return step({ kind: 'apply-quota', member: toRestart.name, quotaMiB: tenant.spec.quotaMiB });
  const statuses = view.healthy.flatMap(({ name }) => statusOf(name, tenant, observation) ?? []);
  const history = { tenant, statuses, nospace: space.nospace, now };
  const compaction = isShortOfSpace(space) ? compactionBeforeDefragmenting(history) : undefined;
  if (compaction) return compaction;
  const defragmentation = beginNextDefragmentation(tenant, observation, view);
  if (defragmentation) return defragmentation;
  if (space.nospace && space.share <= disarmShare) return step({ kind: 'disarm' });
  if (!isShortOfSpace(space)) return undefined;
  const furtherCompaction = compactOlderHistory(history) ?? compactWholeHistory(history);
  if (furtherCompaction) return furtherCompaction;
  // An increased quota has to reach every member before it is increased again.
  const { quotaMiB } = tenant.spec;
  if (view.voters.some(({ made }) => made !== undefined && made.quotaMiB < quotaMiB)) return undefined;
  return raiseQuota(tenant, space);
}

/** Undefined if the repair has compacted already, or a defragmentation alone may be enough. */
function compactionBeforeDefragmenting(history: History): Decision<RepairStep> | undefined {
  const { tenant, statuses, nospace } = history;
  if (hasCompacted(tenant)) return undefined;
  const inUse = Math.min(...statuses.map(({ self }) => self?.dbSizeInUse ?? 0));
  if (inUse > (nospace ? disarmShare : reclaimShare) * tenant.spec.quotaMiB * MiB)
    return compactOlderHistory(history) ?? compactWholeHistory(history);
  // Kubernetes (autoCompaction off) compacts by itself, and relies on its history.
  return tenant.spec.autoCompaction.mode === 'off' && !nospace ? undefined : compactOlderHistory(history);
}

/**
 * Defragments the followers one by one, then the leader after a leadership transfer. Members with little to gain are
 * skipped.
 */
function beginNextDefragmentation(
  tenant: TenantRecord,
  observation: Observation,
  view: QuorumView,
): Decision<RepairStep> | undefined {
  const done = tenant.remediation?.space?.defragmented ?? [];
  const sizeOf = (voter: Voter) => statusOf(voter.name, tenant, observation)?.self;
  const gain = (voter: Voter): { bytes: number; dbSize: number } => {
    const self = sizeOf(voter);
    if (self === undefined) return { bytes: 0, dbSize: 1 };
    const sizes = view.voters.filter(({ name }) => done.includes(name)).map(sizeOf);
    // A defragmented member shows how small the database can be. dbSizeInUse alone is too high after a compaction: etcd
    // accounts for freed space only with its next write, and under NOSPACE there are no writes.
    const least = Math.min(self.dbSizeInUse, ...sizes.flatMap((size) => size?.dbSize ?? []));
    return { bytes: self.dbSize - least, dbSize: self.dbSize };
  };
  const isGainUnknown = hasCompacted(tenant) && done.length === 0;
  const worth = view.healthy.filter((voter) => {
    if (done.includes(voter.name)) return false;
    const { bytes, dbSize } = gain(voter);
    return isGainUnknown || bytes > worthBytes || bytes > dbSize * worthShare;
  });
  const next = nextInTurn(worth, view);
  return (
    next &&
    (transferLeadership(tenant, observation, view, next) ??
      step({ kind: 'begin-defragment', member: next.name }))
  );
}

/** If the quota cannot be raised, the repair ends and tells the owner what to do. */
function raiseQuota(tenant: TenantRecord, { share }: Space): Decision<RepairStep> {
  const { quotaMiB, storageGiB } = tenant.spec;
  const used = `the database uses ${Math.round(share * 100)} % of its quota of ${quotaMiB} MiB, which neither compaction nor defragmentation reduces further`;
  const next = nextQuotaMiB(tenant.spec, share);
  if (next !== undefined) return step({ kind: 'raise-quota', quotaMiB: next, reason: used });
  const obstacle =
    describeCeiling(tenant.tenantId, tenant.spec, share) ??
    `${storageGiB} GiB of storage cannot hold a larger quota: delete keys, or give the tenant more storage and quota`;
  return step({ kind: 'end-remediation', message: `${used}, and ${obstacle}`, tried: 'space' });
}
