// What an observation says about whether the members have the same data (docs/development/consistency.md).
//
// A dispute is open from the time that their data is seen to differ until the right copy is known and the others are gone.
// A member is independent while it has certainly kept its own database since all members last had the same hash. Any other
// member may have received the leader's database, with its damage, so its hash is no second opinion.

import { ControlPlaneError, StillRunningError } from '../../../../contracts/lib/errors.ts';
import type { HashKvAnswer, NannyStatus } from '../../../../contracts/wire/admin.ts';
import { exitCauseOf } from '../../../../contracts/wire/released-texts.ts';
import { hasActivity } from '../../../engine/activity-of.ts';
import { corruptReason, isCorrupt, isServing, statusOf } from '../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../engine/observe/observation.ts';
import type { NannyClient } from '../../../engine/ports/nanny.ts';
import { membersIn } from '../../../model/members.ts';
import { disputeOf, isRejected, withConsistency } from '../../../model/record/consistency.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { withDispute, withNewDispute } from './changes.ts';
import { withDatabaseFilesSeen } from './database-files.ts';
import { agreementOf, isIndependent } from './lineage.ts';
import { areComparable, verdictOf } from './verdict.ts';

/** Whether etcd refuses to start because its hash differs from a peer's. */
export const hasFailedInitialCheck = (status: NannyStatus | undefined): boolean =>
  status?.etcd.state === 'data-lost' && exitCauseOf(status.etcd.lastExit) === 'data-differs';

export const hasLostData = (status: NannyStatus | undefined): boolean =>
  status?.etcd.state === 'data-lost' && !hasFailedInitialCheck(status);

/**
 * The revision of each voter, by name.
 * @param of the field of the nanny's status to read: `self` is set if etcd answers, and `refusing` if it refuses to start
 */
export const revisionsOf = (
  tenant: TenantRecord,
  observation: Observation,
  of: 'self' | 'refusing' = 'self',
): Map<string, number> =>
  new Map(
    membersIn(tenant, 'voting').flatMap(({ name }) => {
      const revision = statusOf(name, tenant, observation)?.[of]?.revision;
      return revision === undefined ? [] : [[name, revision]];
    }),
  );

/**
 * A move to another tenant blocks writes by raising CORRUPT for a made-up member ID, its *fence*. This says whether the
 * move was rolled back (`released`) and that fence is the only alarm, which then says nothing about the data.
 */
export const isLeftFenced = ({ departure }: TenantRecord, observation: Observation): boolean =>
  departure?.state === 'released' &&
  isCorrupt(observation) &&
  Object.values(observation.nannies).every(
    (nanny) => !nanny.reachable || nanny.status.alarms.every(({ etcdId }) => etcdId === departure.fence),
  );

/**
 * Opens a dispute if etcd has found different data, and notes the members that may become copies. Returns the same record
 * if there is no news.
 */
export function withConsistencySeen(before: TenantRecord, observation: Observation, now: Date): TenantRecord {
  const judged = withDatabaseFilesSeen(withRegainedIndependence(before, observation), observation, now);
  const tenant = withComparableRevision(judged, observation);
  if (disputeOf(tenant) !== undefined || hasActivity(tenant, 'deleting', 'moved', 'vacating')) return tenant;
  const revision = Math.max(0, ...revisionsOf(tenant, observation).values());
  const reason = whyDataDiffers(tenant, observation);
  return reason === undefined
    ? withAbsences(tenant, observation, revision, now)
    : withNewDispute(tenant, reason, revision, now);
}

/** The finding of one of etcd's own checks: the alarm CORRUPT, or the comparison with the peers when etcd starts. */
function whyDataDiffers(tenant: TenantRecord, observation: Observation): string | undefined {
  if (isCorrupt(observation) && !isLeftFenced(tenant, observation)) return corruptReason;
  const refusing = membersIn(tenant, 'voting').find(({ name }) =>
    hasFailedInitialCheck(statusOf(name, tenant, observation)),
  );
  return (
    refusing &&
    `the etcd of ${refusing.name} refuses to start, because its data differs from that of another member`
  );
}

/**
 * A member that does not serve while others do loses its independence, because a follower that falls behind gets the
 * leader's database (`maybeSendSnapshot` in raft.go of go.etcd.io/raft).
 *
 * @param revision the cluster's revision now
 */
function withAbsences(
  tenant: TenantRecord,
  observation: Observation,
  revision: number,
  now: Date,
): TenantRecord {
  const voters = membersIn(tenant, 'voting').map(({ name }) => name);
  const away = voters.filter((name) => !isServing(statusOf(name, tenant, observation)));
  // If no member serves, there is no leader whose database could be copied.
  if (away.length === voters.length) return tenant;
  const newlyAway = away.filter((name) => isIndependent(tenant, name));
  const agreed = agreementOf(tenant);
  if (agreed === undefined || newlyAway.length === 0) return tenant;

  const awayAt = {
    ...agreed.awayAt,
    ...Object.fromEntries(newlyAway.map((name) => [name, now.toISOString()])),
  };
  // A member whose etcd is down may regain its independence by this revision (`withRegainedIndependence`).
  const down = newlyAway.filter((name) => !statusOf(name, tenant, observation)?.self);
  const awayRevision = {
    ...agreed.awayRevision,
    ...Object.fromEntries(down.map((name) => [name, revision])),
  };
  return withConsistency(tenant, { agreed: { ...agreed, awayAt, awayRevision } });
}

/** Moves the revision of a dispute forward once the members have compacted it. */
function withComparableRevision(tenant: TenantRecord, observation: Observation): TenantRecord {
  // Members are compared at this revision. One that has compacted it can no longer hash it, and offers its current one.
  const pinned = disputeOf(tenant)?.revision;
  if (pinned === undefined) return tenant;
  const revisions = [...revisionsOf(tenant, observation)].flatMap(([name, revision]) =>
    (statusOf(name, tenant, observation)!.compactRevision ?? 0) > pinned ? revision : [],
  );
  return revisions.length === 0 ? tenant : withDispute(tenant, { revision: Math.min(...revisions) })!;
}

/**
 * A member that refuses to start is still independent if its etcd has not been seen to run since it went away, and its
 * database has nothing that was written since. For example, it went away when the cluster was at revision 900, and its
 * database ends at 898: it cannot have received a later copy.
 */
function withRegainedIndependence(tenant: TenantRecord, observation: Observation): TenantRecord {
  const agreed = agreementOf(tenant);
  if (agreed?.awayRevision === undefined) return tenant;
  const awayAt = { ...agreed.awayAt };
  const awayRevision = { ...agreed.awayRevision };
  for (const [name, revision] of Object.entries(awayRevision)) {
    const { self, refusing } = statusOf(name, tenant, observation) ?? {};
    // A member is independent again once it has no entry in `awayAt`.
    if (refusing && refusing.revision <= revision) delete awayAt[name];
    // The member gets this chance only once, and not at all if its etcd has run, because it may then have got a copy.
    if (refusing || self) delete awayRevision[name];
  }
  // Every change above also deletes an entry of `awayRevision`.
  const isUnchanged = Object.keys(agreed.awayRevision).every((name) => name in awayRevision);
  return isUnchanged ? tenant : withConsistency(tenant, { agreed: { ...agreed, awayAt, awayRevision } });
}

/** Asks these voters for their HashKV at one revision. */
export async function askHashes(
  nannies: Pick<NannyClient, 'hashKv'>,
  tenant: TenantRecord,
  names: Iterable<string>,
  revision: number,
): Promise<{ hashes: Record<string, HashKvAnswer>; errors: unknown[] }> {
  const wanted = new Set(names);
  const voters = membersIn(tenant, 'voting').filter(({ name }) => wanted.has(name));
  const results = await Promise.allSettled(voters.map(({ ip }) => nannies.hashKv({ tenant, ip }, revision)));
  const answers = results.flatMap((result, index) =>
    result.status === 'fulfilled' ? [[voters[index]!.name, result.value] as const] : [],
  );
  const errors = results.flatMap((result) => (result.status === 'rejected' ? [result.reason] : []));
  return { hashes: Object.fromEntries(answers), errors };
}

export const isCompacted = (error: unknown): boolean =>
  error instanceof ControlPlaneError && error.code === 'compacted';

/**
 * The hashes for an open dispute. A member that refuses to start has found a difference at its last revision, so all are
 * compared there. If the others have compacted their history since, it abstains, and only the running members are
 * compared.
 * @returns undefined while that comparison has no verdict yet and a hash is still being computed
 */
export async function disputedHashes(
  nannies: Pick<NannyClient, 'hashKv'>,
  tenant: TenantRecord,
  observation: Observation,
): Promise<Observation['hashes']> {
  const refusing = new Map(
    [...revisionsOf(tenant, observation, 'refusing')].filter(([name]) => !isRejected(tenant, name)),
  );
  if (refusing.size === 0) return hashesOfRunningMembers(nannies, tenant, observation);
  const names = [...revisionsOf(tenant, observation).keys(), ...refusing.keys()];
  const { hashes, errors } = await askHashes(nannies, tenant, names, Math.min(...refusing.values()));
  if (errors.some(isCompacted) || !areComparable(hashes))
    return hashesOfRunningMembers(nannies, tenant, observation);
  return errors.some((error) => error instanceof StillRunningError) && !verdictOf(tenant, hashes)
    ? undefined
    : hashes;
}

/**
 * The hashes of the members whose etcd runs, as far as they are ready. While writes continue, the members are asked for
 * the revision at which the dispute began: hashing a large database takes long, and would start again for each newer
 * revision.
 */
async function hashesOfRunningMembers(
  nannies: Pick<NannyClient, 'hashKv'>,
  tenant: TenantRecord,
  observation: Observation,
): Promise<Record<string, HashKvAnswer>> {
  const revisions = revisionsOf(tenant, observation);
  const ask = (revision: number) => askHashes(nannies, tenant, revisions.keys(), revision);
  // The alarm CORRUPT stops writes, so the newest revision stays the same. A cluster without an agreement has not formed
  // yet or was built from disputed data, so the dispute's revision may be from another cluster.
  const keepsRevision = !isCorrupt(observation) && agreementOf(tenant) !== undefined;
  const pinned = keepsRevision ? disputeOf(tenant)?.revision : undefined;
  if (pinned !== undefined) {
    const { hashes, errors } = await ask(pinned);
    if (!errors.some(isCompacted)) return hashes;
  }
  // Otherwise the newest revision that all serving members have reached.
  const serving = [...revisions].filter(([name]) => isServing(statusOf(name, tenant, observation)));
  const current = serving.length > 0 ? new Map(serving) : revisions;
  return (await ask(Math.min(...current.values()))).hashes;
}
