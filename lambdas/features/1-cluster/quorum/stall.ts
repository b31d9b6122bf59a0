// A member is stalled if it has a leader, but fails its readiness check because it has not applied the writes that the
// cluster has committed. If its clients are the cause, a restart or a replacement would not help, and the quorum is intact.

import type { NannyStatus } from '../../../../contracts/wire/admin.ts';
import { isSlow } from '../../../../contracts/wire/probes.ts';
import { statusOf } from '../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../engine/observe/observation.ts';
import { membersIn, quorumOf } from '../../../model/members.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

/** An etcd that hangs uses less, and one that checks the keys of a lease uses all that it gets. */
const workingCores = 0.1;
/** A stalled member may miss a request for its status. The sweep returns within this time during an outage. */
const stillStalledMs = 90_000;

const hasBacklog = ({ self }: NannyStatus): boolean =>
  self !== undefined && self.leader !== '0' && self.raftIndex > self.raftAppliedIndex;

/** Whether a lease with too many keys explains why the member is behind. Members with less CPU fall behind first. */
export function isDelayedByLease({ health }: TenantRecord, status: NannyStatus): boolean {
  const recent = status.probes?.recent;
  if (health?.largeLease === undefined || recent === undefined) return false;
  return hasBacklog(status) && recent.etcdCores >= workingCores && !isSlow(recent.disk);
}

const unreadyVoters = (tenant: TenantRecord, observation: Observation): NannyStatus[] =>
  membersIn(tenant, 'voting')
    .flatMap(({ name }) => statusOf(name, tenant, observation) ?? [])
    .filter(({ etcd, maintenance }) => etcd.state === 'not-ready' && maintenance === undefined);

const isMajority = (tenant: TenantRecord, { length }: readonly unknown[]): boolean =>
  length >= quorumOf(membersIn(tenant, 'voting').length);

/** The voters that are stalled through no fault of their own: together with a majority, or by a lease. */
export function stalledVoters(tenant: TenantRecord, observation: Observation): string[] {
  const behind = unreadyVoters(tenant, observation).filter(hasBacklog);
  return behind
    .filter((status) => isMajority(tenant, behind) || isDelayedByLease(tenant, status))
    .map(({ memberName }) => memberName);
}

/** When a health check last found the member stalled. */
export const lastStalledMs = ({ health }: TenantRecord, name: string): number =>
  Date.parse(health?.stalledAt?.[name] ?? '') || 0;

/** Whether a majority of the voters is stalled, so that the cluster has a quorum although it does not serve. */
export function isClusterStalled(tenant: TenantRecord, observation: Observation, now: Date): boolean {
  const stalled = unreadyVoters(tenant, observation).filter(
    (status) =>
      hasBacklog(status) ||
      (status.self?.leader !== '0' &&
        now.getTime() - lastStalledMs(tenant, status.memberName) < stillStalledMs),
  );
  return isMajority(tenant, stalled);
}
