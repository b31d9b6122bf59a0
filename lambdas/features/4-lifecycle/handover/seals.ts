// Tells whether a member of a cluster that is being replaced can still run etcd. A member is *sealed* when its nanny
// keeps etcd stopped while the task and its disk remain. It is *fenced* when its task is also being stopped, so that it
// cannot return.

import type { NannyStatus } from '../../../../contracts/wire/admin.ts';
import { statusOf } from '../../../engine/observe/nanny-status.ts';
import { hasEnded, isStopOverdue, type Observation, taskState } from '../../../engine/observe/observation.ts';
import { type Handover, handoverOf } from '../../../model/record/handover.ts';
import type { Member } from '../../../model/record/member.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { usualStopMs } from '../../../model/task.ts';

/**
 * Whether the member's etcd does not run, and will not be started while the handover lasts: this handover has sealed
 * it, it is building the next cluster from its data (`reseed`), or it has lost its data or its membership.
 */
export const showsSeal = ({ sealed, reseed, etcd }: NannyStatus, { id }: Handover): boolean =>
  sealed?.id === id || reseed !== undefined || ['data-lost', 'removed'].includes(etcd.state);

/**
 * Whether the member's seal survives a restart of its container. A nanny whose disk is full keeps the seal in memory, and
 * reports it as `failing`. A nanny's answer overrules the record.
 */
export function isDurablySealed(tenant: TenantRecord, observation: Observation, name: string): boolean {
  const [handover, status] = [handoverOf(tenant)!, statusOf(name, tenant, observation)];
  if (status === undefined) return handover.durablySealed?.includes(name) === true;
  return showsSeal(status, handover) && !status.sealed?.failing;
}

/** A member starts etcd only once it is on record as a learner, or when its own incarnation boots. */
const hasNeverVoted = ({ incarnation }: TenantRecord, { state, forIncarnation = 0 }: Member): boolean =>
  ['requested', 'launching', 'joined'].includes(state) || forIncarnation > incarnation.number;

/** Whether the member's etcd may be running, or may start again. */
export const mayRun = (tenant: TenantRecord, observation: Observation, now: Date, member: Member): boolean =>
  taskState(member, observation, now) !== 'none' &&
  !hasEnded(member, observation, now) &&
  !hasNeverVoted(tenant, member) &&
  !isDurablySealed(tenant, observation, member.name);

/**
 * Whether the next cluster may start although this member's task is not STOPPED yet. ECS has to have accepted the stop,
 * because a seal on a task that is stopping is never lifted. The cluster as a whole is sealed by then, so a stop that ECS
 * does not confirm in the usual time holds up nothing.
 */
export function isFenced(tenant: TenantRecord, observation: Observation, now: Date, member: Member): boolean {
  const state = taskState(member, observation, now);
  if (state === 'none' || state === 'stopped' || isStopOverdue(member, observation, now, usualStopMs))
    return true;
  return member.stopOrderedAt !== undefined && !mayRun(tenant, observation, now, member);
}
