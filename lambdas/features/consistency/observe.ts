import { hasActivity } from '../../engine/activity-of.ts';
import { ControlPlaneError } from '../../../contracts/lib/errors.ts';
import type { HashKvAnswer, NannyStatus } from '../../../contracts/wire/admin.ts';
import { membersIn } from '../../model/members.ts';
import type { TenantRecord } from '../../model/tenant.ts';
import { corruptReason, isCorrupt, isServing, statusOf } from '../../observe/nanny-status.ts';
import type { Observation } from '../../observe/observation.ts';
import type { NannyClient } from '../../ports/index.ts';
import { withNewDispute } from './changes.ts';
import { agreementOf, isIndependent } from './lineage.ts';
import { disputeOf, withConsistency } from './state.ts';

/**
 * An etcd that starts on existing data exits if a peer has another hash, whichever of the two is damaged (`InitialCheck`
 * in etcd's server/etcdserver/corrupt.go). The text is that of node-image/src/process/exit-reason.ts.
 */
export const hasFailedInitialCheck = (status: NannyStatus | undefined): boolean =>
  status?.etcd.state === 'data-lost' && /data differs from/.test(status.etcd.lastExit?.reason ?? '');

/** The revision of each voter whose etcd answers. */
export const revisionsOf = (tenant: TenantRecord, observation: Observation): Map<string, number> =>
  new Map(
    membersIn(tenant, 'voting').flatMap(({ name }) => {
      const revision = statusOf(name, tenant, observation)?.self?.revision;
      return revision === undefined ? [] : [[name, revision]];
    }),
  );

/**
 * Opens a dispute if etcd has found different data, and notes the members that may become copies. Returns the same record
 * if there is no news.
 */
export function withConsistencySeen(tenant: TenantRecord, observation: Observation, now: Date): TenantRecord {
  if (disputeOf(tenant) !== undefined || hasActivity(tenant, 'deleting')) return tenant;
  const voters = membersIn(tenant, 'voting').map(({ name }) => name);
  const refused = voters.find((name) => hasFailedInitialCheck(statusOf(name, tenant, observation)));
  const reason = isCorrupt(observation)
    ? corruptReason
    : refused &&
      `the etcd of ${refused} refuses to start, because its data differs from that of another member`;
  if (reason !== undefined)
    return withNewDispute(tenant, reason, Math.max(0, ...revisionsOf(tenant, observation).values()), now);

  // A follower that falls behind gets the leader's database (`maybeSendSnapshot` in raft.go of go.etcd.io/raft).
  const away = voters.filter((name) => !isServing(statusOf(name, tenant, observation)));
  const news = away.length < voters.length ? away.filter((name) => isIndependent(tenant, name)) : [];
  if (news.length === 0) return tenant;
  const agreed = agreementOf(tenant)!;
  const awayAt = { ...agreed.awayAt, ...Object.fromEntries(news.map((name) => [name, now.toISOString()])) };
  return withConsistency(tenant, { agreed: { ...agreed, awayAt } });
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

/**
 * The hashes for an open dispute. While writes continue, the revision stays that of its beginning, because a member of a
 * large database would start again for each newer one.
 */
export async function disputedHashes(
  nannies: Pick<NannyClient, 'hashKv'>,
  tenant: TenantRecord,
  observation: Observation,
): Promise<Record<string, HashKvAnswer>> {
  const revisions = revisionsOf(tenant, observation);
  const ask = (revision: number) => askHashes(nannies, tenant, revisions.keys(), revision);
  const pinned = isCorrupt(observation) || !agreementOf(tenant) ? undefined : disputeOf(tenant)?.revision;
  const first = pinned === undefined ? undefined : await ask(pinned);
  const isCompacted = (error: unknown) => error instanceof ControlPlaneError && error.code === 'compacted';
  if (first !== undefined && !first.errors.some(isCompacted)) return first.hashes;
  const serving = [...revisions].filter(([name]) => isServing(statusOf(name, tenant, observation)));
  return serving.length === 0 ? {} : (await ask(Math.min(...serving.map(([, revision]) => revision)))).hashes;
}
