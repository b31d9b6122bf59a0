import type { NannyStatus } from '../../../contracts/wire/admin.ts';
import type { TenantRecord } from '../../model/record/tenant.ts';
import type { Observation } from './observation.ts';

export const statusOf = (name: string, tenant: TenantRecord, observation: Observation) => {
  const nanny = observation.nannies[name];
  return nanny?.reachable && nanny.status.incarnation === tenant.incarnation.number
    ? nanny.status
    : undefined;
};

/**
 * The cluster as a member sees it. Until a new member has applied the log, its peer port lists its `--initial-cluster`
 * instead: everyone as a voter, and no client URL that could be probed (`NewClusterFromURLsMap` and
 * `ValidateClusterAndAssignIDs` in etcd's server/etcdserver/api/membership/cluster.go). That list is no evidence.
 */
export function viewOf(status: NannyStatus | undefined): NannyStatus['view'] {
  const own = status?.view?.members.find(({ name }) => name === status.memberName);
  return status?.self === undefined && own?.clientUrls.length === 0 ? undefined : status?.view;
}

/**
 * Whether etcd is ready and in service, votes and knows a leader. A CORRUPT alarm makes every /readyz fail while the cluster
 * continues, and an etcd that restarts during the alarm stays `starting`. Such members count as serving too.
 */
export const isServing = (status: NannyStatus | undefined): boolean =>
  (status?.etcd.state === 'ready' ||
    ((status?.etcd.state === 'not-ready' || status?.etcd.state === 'starting') && hasCorruptAlarm(status))) &&
  status.maintenance === undefined &&
  status.self !== undefined &&
  !status.self.isLearner &&
  status.self.leader !== '0';

/** Whether any member reports the alarm CORRUPT. */
export const isCorrupt = ({ nannies }: Observation): boolean =>
  Object.values(nannies).some((nanny) => nanny.reachable && hasCorruptAlarm(nanny.status));

export const corruptReason = 'etcd raised the alarm CORRUPT: the data of the members differs';

const hasCorruptAlarm = ({ alarms }: NannyStatus): boolean => alarms.some(({ alarm }) => alarm === 'CORRUPT');
