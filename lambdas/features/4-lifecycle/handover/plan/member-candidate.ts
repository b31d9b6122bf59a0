// What a member whose nanny still answers can contribute to the next cluster: a seed, a snapshot or nothing.

import type { LogPosition } from '../../../../../contracts/etcd/raft-log.ts';
import { isToldToStop } from '../../../../engine/observe/observation.ts';
import { failureOf } from '../../../1-cluster/quorum/failing.ts';
import { stoppedData, type Witness } from '../witnesses.ts';
import type { Candidate } from './candidate.ts';
import { isSetAside } from './set-aside.ts';
import type { Situation } from './situation.ts';

/** Only a voter counts, because a learner may lack writes that the voters have acknowledged. */
export function memberCandidate(situation: Situation, witness: Witness): Candidate | undefined {
  if (!isVoter(witness)) return undefined;
  const revision = revisionOf(situation, witness);
  if (canBuildSeed(situation, witness)) return { kind: 'seed', witness, log: witness.log, revision };
  if (canUploadSnapshot(situation, witness))
    return { kind: 'snapshot', witness, log: logOfSnapshot(witness), revision };
  return undefined;
}

/** etcd's answer overrules the record, because a learner may have been promoted just before the others were lost. */
function isVoter({ member, status }: Witness): boolean {
  if (status.etcd.state === 'removed') return false;
  return status.self === undefined ? member.state === 'voting' : !status.self.isLearner;
}

/** A stopped etcd may not report its revision, so the one that the member was last seen to have applied counts too. */
function revisionOf(situation: Situation, witness: Witness): number {
  const { seed, applied } = situation.handover;
  if (seed !== undefined && hasSeed(situation, witness)) return seed.revision;
  const reported = (witness.status.self ?? stoppedData(witness.status))?.revision ?? 0;
  return Math.max(reported, applied?.[witness.member.name] ?? 0);
}

function canBuildSeed(situation: Situation, { member, status, log }: Witness): boolean {
  const { observation, now, handover } = situation;
  const stopped = stoppedData(status);
  const isFailing = stopped ? stopped.failing : failureOf(status) !== undefined;
  // `status.reseed` shows that the member has begun to build a seed. It then stays a candidate, even if its etcd has
  // failed.
  const canRunEtcd = status.reseed !== undefined || !isFailing;
  return (
    handover.cause === 'recover' &&
    canRunEtcd &&
    log !== undefined &&
    !isToldToStop(member, observation, now) &&
    !isSetAside(situation, `seed ${member.name}`)
  );
}

function canUploadSnapshot(situation: Situation, { member, status }: Witness): boolean {
  if (status.reseed || isSetAside(situation, `snapshot ${member.name}`)) return false;
  const stopped = stoppedData(status);
  return stopped ? !stopped.failing : status.self !== undefined;
}

/** The snapshot of a sealed member holds its whole log. That of a running or removed one holds what it has applied. */
export function logOfSnapshot({ status, log }: Witness): LogPosition | undefined {
  const isSealed = stoppedData(status) !== undefined && status.etcd.state !== 'removed';
  const hasAppliedAll = log && status.self && status.self.raftAppliedIndex >= log.index;
  return isSealed || hasAppliedAll ? log : undefined;
}

/** Whether the member has finished building its seed, and still holds it. */
export const hasSeed = ({ handover }: Situation, { member, status }: Witness): boolean =>
  handover.seed?.member === member.name && status.reseed !== undefined;
