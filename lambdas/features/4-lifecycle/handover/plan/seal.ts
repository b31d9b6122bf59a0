// Decides whether the old cluster can still acknowledge writes. A member is sealed when its nanny has stopped etcd and keeps
// it stopped, while its task and disk remain. That can be undone, unlike stopping the task. The cluster is sealed when the
// members that may still vote are too few for a quorum.

import { statusOf } from '../../../../engine/observe/nanny-status.ts';
import {
  hasEnded,
  isStopOverdue,
  isToldToStop,
  type Observation,
} from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import { handoverOf } from '../../../../model/record/handover.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { stopLimitMs } from '../../../../model/task.ts';
import { smallestQuorum } from '../../../1-cluster/quorum/smallest-quorum.ts';
import { whyRecordIsOutdated } from '../../../3-maintenance/membership/outdated-record.ts';
import { showsSeal } from '../seals.ts';
import { type DataMember, dataMembers } from '../witnesses.ts';
import type { Situation } from './situation.ts';

/** The members whose etcd may still vote. A nanny's answer overrules ECS and the record. */
export function unsealedOf({ tenant, observation, now, handover }: Situation): DataMember[] {
  return dataMembers(tenant).filter((member) => {
    const status = statusOf(member.name, tenant, observation);
    if (status !== undefined) return !showsSeal(status, handover);
    return !handover.sealed?.includes(member.name) && !hasEnded(member, observation, now);
  });
}

/** Whether the old cluster can acknowledge no more writes. */
export const isSealed = (situation: Situation): boolean =>
  unsealedOf(situation).length < smallestQuorum(situation.tenant, situation.observation);

/** The unsealed members that can be sealed without stopping their tasks. */
export const sealable = (situation: Situation): DataMember[] =>
  unsealedOf(situation).filter(({ name }) => statusOf(name, situation.tenant, situation.observation));

/**
 * The members whose tasks have to be stopped, because they cannot be sealed and are enough for a quorum.
 * @param source the member with the best data. It keeps running, unless it is a quorum by itself
 */
export function membersToStop(situation: Situation, source: DataMember | undefined): DataMember[] {
  const canBeSealed = sealable(situation);
  const unsealable = unsealedOf(situation).filter((member) => !canBeSealed.includes(member));
  const quorum = smallestQuorum(situation.tenant, situation.observation);
  if (unsealable.length < quorum) return [];
  return quorum === 1 ? unsealable : unsealable.filter((member) => member !== source);
}

/** Whether the cluster is unsealed only because of tasks whose stop ECS should long have confirmed. Waiting is no use. */
export function areStopsOverdue(situation: Situation): boolean {
  if (isSealed(situation)) return false;
  const { tenant, observation, now } = situation;
  const notOverdue = unsealedOf(situation).filter(
    (member) => !isStopOverdue(member, observation, now, stopLimitMs),
  );
  return notOverdue.length < smallestQuorum(tenant, observation);
}

/** Whether the handover has moved on to `verify` without a seal, because the stops were overdue. */
export const mayStillAcceptWrites = (situation: Situation): boolean =>
  situation.handover.stage.name === 'verify' && !isSealed(situation);

/**
 * Members that are sealed although no handover needs that. A member stays sealed if its task is stopping, or if it has
 * begun to build a new cluster from its data (`reseed`).
 */
export function leftSealed(tenant: TenantRecord, observation: Observation, now: Date) {
  const handover = handoverOf(tenant);
  if (handover !== undefined && handover.stage.name !== 'undo') return [];
  return dataMembers(tenant).flatMap((member) => {
    const { sealed, reseed } = statusOf(member.name, tenant, observation) ?? {};
    return sealed === undefined || reseed !== undefined || isToldToStop(member, observation, now)
      ? []
      : { member: member.name, id: sealed.id };
  });
}

/**
 * Lifts seals that are not needed. A seal that the record does not know may be from a handover that a rewound record
 * has forgotten, so it is lifted only if ECS shows no other cluster.
 */
export function unseal(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
): Decision<'unseal'> | undefined {
  const isCurrent = observation.allTasks && whyRecordIsOutdated(tenant, observation) === undefined;
  const seals = leftSealed(tenant, observation, now).filter(
    ({ id }) => isCurrent || id === handoverOf(tenant)?.id,
  );
  return seals.length > 0 ? step({ kind: 'unseal', seals }) : undefined;
}
