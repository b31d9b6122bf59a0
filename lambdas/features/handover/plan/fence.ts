import { waitSoon } from '../../../engine/decide.ts';
import { step } from '../../../engine/step.ts';
import type { Member } from '../../../model/member.ts';
import { membersOf } from '../../../model/members.ts';
import { usualStopMs } from '../../../model/task.ts';
import { isStopOverdue, taskState } from '../../../observe/observation.ts';
import { removeRecords } from '../../dns/plan/records.ts';
import { tasksToStop } from '../../membership/plan/clear-leaving.ts';
import type { Next, Situation } from './situation.ts';

/**
 * Stops the tasks of the old cluster and removes their DNS records. The cluster is sealed, so a stop that ECS does not
 * confirm in the usual time holds up nothing.
 *
 * @param stay members of the next incarnation, which keep running
 */
export function fence(
  { tenant, observation, now, handover }: Situation,
  stay: readonly Member[],
): Next | undefined {
  const old = membersOf(tenant).filter((member) => !stay.includes(member));
  const taskArns = tasksToStop(old, observation, now);
  if (taskArns.length > 0) {
    const reason =
      handover.cause === 'hibernate'
        ? 'the cluster is hibernated and its data is saved'
        : 'a new incarnation of the cluster replaces this one';
    return step({ kind: 'stop-tasks', taskArns, reason });
  }
  // If Cloud Map fails, a repair removes the DNS records later.
  const names = observation.names.filter((name) => stay.every((member) => member.name !== name));
  const records = removeRecords(tenant, observation, names);
  if (records) return records;
  const { length } = old.filter(
    (member) =>
      !['none', 'stopped'].includes(taskState(member, observation, now)) &&
      !isStopOverdue(member, observation, now, usualStopMs),
  );
  return length > 0 ? waitSoon('fence', `${length} old tasks are not confirmed STOPPED yet`, 5) : undefined;
}
