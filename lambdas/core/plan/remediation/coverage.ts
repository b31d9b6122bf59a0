import { isAhead, type LogPosition } from '../../../../contracts/etcd/raft-log.ts';
import type { KeptDisk } from '../../model/disk.ts';
import { membersIn, smallestQuorum } from '../../model/members.ts';
import type { TenantRecord } from '../../model/tenant.ts';
import type { Observation } from '../../observe/observation.ts';
import { type DataMember, witnessesOf } from './survivor.ts';

/** Allows for the difference between the clocks of ECS and of the nannies. Both follow the Amazon Time Sync Service. */
export const clockMarginMs = 250;

/**
 * The members that may have helped to commit an entry which is not in `log`. A member is ruled out if its own log is not
 * ahead of `log`, or if its task had stopped before a member whose log is not ahead last confirmed a quorum.
 *
 * @param disks what workers have found so far. `log` must not be behind the usable ones
 */
export function mayHoldMore(
  tenant: TenantRecord,
  observation: Observation,
  log: LogPosition,
  disks: readonly KeptDisk[] = [],
): DataMember[] {
  const covered = witnessesOf(tenant, observation).filter((each) => each.isWhole && !isAhead(each.log, log));
  const currentAt = Math.max(0, ...covered.map((each) => each.currentAt));
  const examined = disks.filter(({ found }) => found !== undefined && found.kind !== 'useless');
  return membersIn(tenant, 'voting', 'learner').filter(({ name, taskArn }) => {
    const stoppedAt = observation.tasks[taskArn]?.stoppedAt ?? Number.POSITIVE_INFINITY;
    return (
      stoppedAt + clockMarginMs >= currentAt &&
      covered.every(({ member }) => member.name !== name) &&
      examined.every(({ member }) => member !== name)
    );
  });
}

/** Whether `log` is proven to hold every acknowledged write: the members that may hold more are no quorum. */
export const isComplete = (...args: Parameters<typeof mayHoldMore>): boolean =>
  mayHoldMore(...args).length < smallestQuorum(args[0]);
