import type { Observation } from '../../../engine/observe/observation.ts';
import { membersIn } from '../../../model/members.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { newestList } from '../../1-cluster/quorum/member-list.ts';
import { unknownTasks } from './ownership.ts';

/** A member that has joined starts etcd when its incarnation boots, or when it is on record as a learner. */
function isRecordedAsNotStarted({ members, incarnation }: TenantRecord, name: string): boolean {
  const state = members[name]?.state;
  return state === 'launching' || (state === 'joined' && incarnation.state !== 'booting');
}

/**
 * Evidence that the record is older than the cluster, as it is after the table was restored to an earlier time. A
 * cluster that the record does not describe may then be serving clients.
 */
export function whyRecordIsOutdated(tenant: TenantRecord, observation: Observation): string | undefined {
  const running = unknownTasks(tenant, observation)
    .filter((task) => task.lastStatus === 'RUNNING' && task.desiredStatus !== 'STOPPED' && !task.isWorker)
    .map(({ memberName, taskArn }) => memberName ?? taskArn);
  if (running.length > 0)
    return `the record does not know these running members: ${running.sort().join(', ')}`;
  const { number } = tenant.incarnation;
  for (const [name, nanny] of Object.entries(observation.nannies)) {
    if (nanny.reachable && nanny.status.incarnation > number) {
      return `${name} runs incarnation ${nanny.status.incarnation}, but the record is at ${number}`;
    }
    if (nanny.reachable && nanny.status.self !== undefined && isRecordedAsNotStarted(tenant, name))
      return `${name} runs etcd, but the record says that it has not started yet`;
  }
  // A member without an address on record cannot be asked through its nanny. But etcd learns a member's name only when
  // it starts, so a name in etcd's member list shows that it has started.
  const listed = membersIn(tenant, 'requested', 'launching').find(({ name }) =>
    newestList(tenant, observation).some((entry) => entry.name === name),
  );
  if (listed) return `etcd lists ${listed.name}, but the record says that it has not started yet`;
  const published = membersIn(tenant, 'requested', 'launching', 'joined').find(({ name }) =>
    observation.names.includes(name),
  );
  return published && `${published.name} has a DNS record, but the record says that it has not started yet`;
}
