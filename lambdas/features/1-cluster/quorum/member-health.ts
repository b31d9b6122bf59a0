// Decides whether a member is healthy. The witnesses are its own nanny (the agent beside etcd), ECS, and the nannies of
// the other members. A failed call from the control plane is not enough, because the fault may be on its side.

import type { NannyStatus } from '../../../../contracts/wire/admin.ts';
import { storedReasonOf } from '../../../../contracts/wire/released-texts.ts';
import { viewOf } from '../../../engine/observe/nanny-status.ts';
import { type Observation, taskEnd, taskState } from '../../../engine/observe/observation.ts';
import type { Member } from '../../../model/record/member.ts';
import { failureOf } from './failing.ts';

export type Seen = NonNullable<Extract<Member, { state: 'voting' }>['seen']>;

/**
 * The state of one member. If its nanny answers, the answer decides. Otherwise two sources must agree that the member
 * is gone; the result is undefined while only one reports it.
 */
export function seenOf(member: Member, observation: Observation, now: Date): Seen | undefined {
  const at = now.toISOString();
  const nanny = observation.nannies[member.name];
  const task = taskState(member, observation, now);
  if (nanny?.reachable) return seenIn(nanny.status);
  const gone = { at, healthy: false, isLeader: false };
  if (task === 'stopped' || task === 'none') {
    return { ...gone, problem: `its task has stopped (${taskEnd(member, observation)})` };
  }
  if (task === 'stopping') return { ...gone, problem: 'its task is being stopped' };
  if (nanny !== undefined && unreachableForOthers(member, observation)) {
    return {
      ...gone,
      problem: `neither the control plane nor other members can reach it (${nanny.problem})`,
    };
  }
  return undefined;
}

/** The state of a member by its nanny's status. */
export function seenIn(status: NannyStatus): Seen {
  const { at, etcd, self, maintenance, release } = status;
  const healthy = etcd.state === 'ready' && self !== undefined && maintenance === undefined;
  return {
    at,
    healthy,
    isLeader: healthy && self.leader === self.etcdId,
    ...(self && { version: self.version }),
    ...(release !== undefined && { release }),
    ...(!healthy && { problem: etcdProblem(status) }),
    ...(maintenance !== undefined && { inMaintenance: true }),
  };
}

/** Whether a member is unhealthy for another reason than planned work. */
export const hasFailed = (seen: Seen | undefined): boolean => seen?.healthy === false && !seen.inMaintenance;

/**
 * Describes an unhealthy etcd from its nanny's status. The text must be the same whether the nanny has sent the status
 * or was asked for it, because each difference causes a save and another reconcile.
 */
export function etcdProblem(status: NannyStatus): string {
  const { state, lastExit } = status.etcd;
  if (status.maintenance !== undefined) return `it is out of service for a planned ${status.maintenance}`;
  if (state === 'ready') return 'etcd is ready, but does not report its status';
  if (state === 'not-ready') return 'etcd is running but fails its readiness check';
  // The nanny keeps reporting the last unplanned exit, even during a later planned restart. The exit is therefore
  // quoted only if the present state must have followed from it.
  const followsExit =
    ['backing-off', 'data-lost', 'removed'].includes(state) || failureOf(status) === 'crash-loop';
  return `etcd is ${state}${followsExit && lastExit ? `: ${storedReasonOf(lastExit)}` : ''}`;
}

/** Whether another member has no contact with it. That includes one whose etcd does not list it any more. */
function unreachableForOthers(member: Member, observation: Observation): boolean {
  if (!('etcdId' in member) || member.etcdId === undefined) return false;
  return Object.entries(observation.nannies).some(
    ([name, nanny]) =>
      name !== member.name &&
      nanny.reachable &&
      viewOf(nanny.status)?.members.every((other) => other.etcdId !== member.etcdId || !other.reachable),
  );
}
