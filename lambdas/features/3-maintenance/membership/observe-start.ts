// Records why a new member does not start, so that the API can show the reason: its task has stopped or is stuck, it
// has not joined, or its etcd keeps exiting.

import { type Observation, taskEnd } from '../../../engine/observe/observation.ts';
import { membersIn } from '../../../model/members.ts';
import type { Member } from '../../../model/record/member.ts';
import { withMembership } from '../../../model/record/membership.ts';
import { type StartFailure, startFailure } from '../../../model/record/start-failure.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { failureOf } from '../../1-cluster/quorum/failing.ts';

/** Fargate starts a task in about a minute, and its nanny calls the join function at once. */
const joinExpectedMs = 3 * 60_000;

/**
 * Brings the start failure on record up to date. A refused launch is noted by its step instead, which has AWS's answer.
 * @returns undefined if nothing changes
 */
export function withStartFailure(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
): TenantRecord | undefined {
  const recorded = tenant.membership?.startFailure;
  const starting = membersIn(tenant, 'requested', 'launching', 'joined', 'learner');
  const [seen] = starting.flatMap((member) => failureOfMember(member, observation, now) ?? []);
  if (seen !== undefined)
    return seen.message === recorded?.message ? undefined : withMembership(tenant, { startFailure: seen });
  if (recorded === undefined) return undefined;
  // No member shows a failure now. If none is starting, the failure is over once the cluster has formed and no retry is
  // pending. Otherwise only a refused launch is over, once all members have been launched.
  const isOver =
    starting.length === 0
      ? tenant.incarnation.state === 'formed' && tenant.schedule.backoff === undefined
      : recorded.stage === 'launch' && starting.every(({ state }) => state !== 'requested');
  return isOver ? withMembership(tenant, { startFailure: undefined }) : undefined;
}

function failureOfMember(member: Member, observation: Observation, now: Date): StartFailure | undefined {
  if (!('launchedAt' in member) || member.stopOrderedAt !== undefined) return undefined;
  const failure = (stage: StartFailure['stage'], message: string) =>
    startFailure(stage, member.name, message, now);
  const task = observation.tasks[member.taskArn];
  if (task?.desiredStatus === 'STOPPED') return failure('task', taskEnd(member, observation));
  const nanny = observation.nannies[member.name];
  if (nanny?.reachable) {
    const { state, lastExit } = nanny.status.etcd;
    const keepsExiting =
      state === 'data-lost' || (state !== 'ready' && failureOf(nanny.status) === 'crash-loop');
    return keepsExiting && lastExit !== undefined ? failure('etcd', lastExit.reason) : undefined;
  }
  const isLate =
    member.state === 'launching' && now.getTime() - Date.parse(member.launchedAt) > joinExpectedMs;
  if (!isLate || task === undefined) return undefined;
  const since = `${joinExpectedMs / 60_000} minutes after its launch`;
  return task.lastStatus === 'RUNNING'
    ? failure('join', `The task is RUNNING, but has not joined ${since}`)
    : failure('task', `The task is still ${task.lastStatus} ${since}`);
}
