import type { Member } from '../../model/member.ts';
import { membersOf, nextMembers, smallestQuorum } from '../../model/members.ts';
import type { RestoreSource } from '../../model/restore.ts';
import { stopLimitMs, usualStopMs } from '../../model/task.ts';
import type { TenantRecord } from '../../model/tenant.ts';
import { isStopOverdue, type Observation, taskState } from '../../observe/observation.ts';
import { ask, blockIfOutdated, waitForTaskList } from '../ask.ts';
import { waitSoon } from '../decide.ts';
import { removeRecords } from '../dns.ts';
import { type Decision, step } from '../step.ts';
import type { ReplaceStep } from '../step-sets.ts';
import { tasksToStop } from './clear-leaving.ts';

/**
 * Stops the tasks of the old cluster and removes their DNS records (S5).
 *
 * @param options.stay members of the next incarnation, which keep running
 * @returns undefined once the old cluster cannot take writes any more
 */
export function fence(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  options: { readonly reason?: string; readonly stay?: readonly Member[] } = {},
): Decision<ReplaceStep> | undefined {
  const { reason = 'a new incarnation of the cluster replaces this one', stay = [] } = options;
  const outdated = blockIfOutdated(tenant, observation);
  if (outdated) return outdated;
  const old = oldMembers(tenant, stay);
  const taskArns = tasksToStop(old, observation, now);
  if (taskArns.length > 0) return step({ kind: 'stop-tasks', taskArns, reason });
  // Remove the DNS records while the tasks stop. If Cloud Map fails, a repair removes them later.
  const names = observation.names.filter((name) => stay.every((member) => member.name !== name));
  const records = removeRecords(tenant, observation, names);
  if (records) return records;
  const { stopping, risk } = unconfirmedOf(tenant, old, observation, now);
  if (stopping.length > 0) {
    return waitSoon('fence', `${stopping.length} old tasks are not confirmed STOPPED yet`, 5);
  }
  return risk === undefined ? undefined : ask(tenant, risk);
}

export const oldMembers = (tenant: TenantRecord, stay: readonly Member[]): Member[] =>
  membersOf(tenant).filter(({ name }) => stay.every((member) => member.name !== name));

/**
 * The old members that ECS does not report as STOPPED. `stopping`: it is too early to give up on the report. After that
 * they are harmless as long as they are too few for a quorum. Otherwise `risk` is the question for an operator.
 */
export function unconfirmedOf(
  tenant: TenantRecord,
  old: readonly Member[],
  observation: Observation,
  now: Date,
): { stopping: Member[]; risk?: string } {
  const alive = old.filter((member) => !['none', 'stopped'].includes(taskState(member, observation, now)));
  const started = alive.filter((member) => 'ip' in member);
  const isHarmless = started.length < smallestQuorum(tenant);
  // Members that cannot commit a write need not prolong an outage. An operator is asked only after the slowest stop.
  const stopping = alive.filter(
    (member) => !isStopOverdue(member, now, isHarmless ? usualStopMs : stopLimitMs),
  );
  if (isHarmless) return { stopping };
  const who = started.map(({ name, zone }) => `${name} in ${zone}`).join(', ');
  const risk = `ECS does not confirm that ${who} stopped, and that is enough for a quorum of the old cluster. Writes that clients still send there would be lost. Make sure that no client can reach the old cluster, for example with a network ACL that denies port 2379 in its subnets.`;
  return { stopping, risk };
}

/** Fences the old cluster, then begins a new incarnation from this source. */
export function replaceIncarnation(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  source: RestoreSource,
): Decision<ReplaceStep> {
  if (!observation.allTasks) return waitForTaskList(observation);
  return (
    fence(tenant, observation, now, { stay: nextMembers(tenant) }) ??
    step({ kind: 'new-incarnation', incarnation: tenant.incarnation.number, source })
  );
}
