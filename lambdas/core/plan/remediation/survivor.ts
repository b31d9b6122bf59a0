import { isAhead, type LogPosition } from '../../../../contracts/etcd/raft-log.ts';
import type { EtcdStatus } from '../../../../contracts/wire/admin.ts';
import type { MemberIn } from '../../model/member.ts';
import { membersIn } from '../../model/members.ts';
import type { TenantRecord } from '../../model/tenant.ts';
import { failureOf } from '../../observe/failing.ts';
import { type Observation, taskState } from '../../observe/observation.ts';
import { statusOf } from '../membership/index.ts';

export type DataMember = MemberIn<'voting' | 'learner'>;

/** A member whose nanny answers and has data. */
export interface Witness {
  readonly member: DataMember;
  /** The end of its log or, if `isWhole` is false, the last entry that it has applied. */
  readonly log: LogPosition;
  /** False for a member that can only give a snapshot, which lacks the entries that are not applied yet. */
  readonly isWhole: boolean;
  /** Everything committed before this time (ms) is in `log`. */
  readonly currentAt: number;
  readonly self: EtcdStatus | undefined;
  /** A new cluster can be made from it without a copy of its disk. */
  readonly isSurvivor: boolean;
}

/** The most up-to-date log first. */
export function witnessesOf(tenant: TenantRecord, observation: Observation): Witness[] {
  return membersIn(tenant, 'voting', 'learner')
    .flatMap((member) => witnessOf(member, tenant, observation) ?? [])
    .sort((a, b) => b.log.term - a.log.term || b.log.index - a.log.index);
}

function witnessOf(member: DataMember, tenant: TenantRecord, observation: Observation): Witness | undefined {
  const status = statusOf(member.name, tenant, observation);
  if (status === undefined || status.etcd.state === 'data-lost') return undefined;
  const { self } = status;
  // etcd says which members vote, not the record: a learner may have been promoted just before the others were lost.
  const votes = self === undefined ? member.state === 'voting' : !self.isLearner;
  const whole = observation.logs?.[member.name];
  const canReseed = whole !== undefined && !tenant.remediation?.reseedFailed?.includes(member.name);
  if (self !== undefined && !canReseed) {
    const log = { term: self.raftTerm, index: self.raftAppliedIndex };
    return { member, log, isWhole: false, currentAt: 0, self, isSurvivor: votes };
  }
  if (whole === undefined) return undefined;
  const works = status.reseed !== undefined || failureOf(status) === undefined;
  const { term, index, currentAt } = whole;
  return {
    member,
    log: { term, index },
    isWhole: true,
    currentAt: currentAt === undefined ? 0 : Date.parse(currentAt),
    self,
    isSurvivor: votes && canReseed && works,
  };
}

/** The best member to recover from (S6). In a tie, the previous choice is kept. */
export function survivorOf(tenant: TenantRecord, observation: Observation): Witness | undefined {
  const [best, ...others] = witnessesOf(tenant, observation).filter(({ isSurvivor }) => isSurvivor);
  const chosen = others.find(({ member }) => member.name === tenant.remediation?.recovery?.survivor);
  return best && chosen && !isAhead(best.log, chosen.log) ? chosen : best;
}

/**
 * A running member whose log is ahead of all that were seen when the recovery was decided. It was out of reach then, or
 * the members have had a quorum again for a moment.
 */
export function aheadOfDecision(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
): Witness | undefined {
  const known = tenant.remediation?.recovery?.log;
  return witnessesOf(tenant, observation).find(
    ({ member, log }) =>
      (known === undefined || isAhead(log, known)) &&
      !['stopping', 'stopped'].includes(taskState(member, observation, now)),
  );
}
