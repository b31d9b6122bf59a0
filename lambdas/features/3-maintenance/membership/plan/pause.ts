import { firstOf } from '../../../../engine/decide.ts';
import { isCorrupt } from '../../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import type { Decision } from '../../../../engine/step.ts';
import type { MembershipStep } from '../../../../engine/step-sets.ts';
import { waitForResume } from '../../../../engine/waits.ts';
import { membersIn } from '../../../../model/members.ts';
import { disputeOf } from '../../../../model/record/consistency.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { removeRecords, waitForDns } from '../../../1-cluster/dns/plan/records.ts';
import type { QuorumView } from '../../../1-cluster/quorum/quorum-view.ts';
import { awaitLastPromoted, nameVoters } from './admit-members.ts';

/** Whether the cluster is being replaced, or its members' data may differ. */
export const isClusterInQuestion = (tenant: TenantRecord, observation: Observation): boolean =>
  tenant.handover !== undefined || disputeOf(tenant) !== undefined || isCorrupt(observation);

/**
 * Waits for the end of a pause. First, the DNS name is made to lead to the voters: the work may have stopped after it
 * took a voter out of DNS, or before it published a new one. No task is stopped, because the operator may need it.
 */
export function holdForPause(
  tenant: TenantRecord,
  observation: Observation,
  view: QuorumView,
  pause: NonNullable<TenantRecord['paused']>,
): Decision<MembershipStep> {
  if (!view.holds || view.unclear !== undefined || isClusterInQuestion(tenant, observation))
    return waitForResume(pause);
  const leavingInDns = membersIn(tenant, 'leaving')
    .map(({ name }) => name)
    .filter((name) => observation.names.includes(name));
  return (
    firstOf(
      nameVoters(tenant, observation, view),
      removeRecords(tenant, observation, leavingInDns),
      waitForDns(tenant, observation),
      awaitLastPromoted(view),
    ) ?? waitForResume(pause)
  );
}
