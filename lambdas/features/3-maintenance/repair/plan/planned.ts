import type { Observation } from '../../../../engine/observe/observation.ts';
import { membersIn } from '../../../../model/members.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import type { QuorumView, Voter } from '../../../1-cluster/quorum/quorum-view.ts';
import { waitForClients } from '../../membership/plan/clients.ts';
import type { Finding } from '../finding.ts';
import { retirementReason, retirementsOf } from './retirement.ts';
import { isSpreadUneven } from './zones.ts';

/** If moving a member did not help, it is tried again only after this time. */
const rebalanceAgainMs = 2 * 60_000;

/**
 * Finds a healthy member that should be replaced, one at a time. This waits until all members are healthy and no
 * operation is in progress, unless AWS is about to stop the member.
 */
export function plannedMove(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
  zones: readonly string[],
): Finding | undefined {
  const retirements = retirementsOf(tenant, now);
  const overdue = retirements.find(({ isOverdue }) => isOverdue);
  // An overdue retirement has the urgency of a repair, so it does not queue behind planned work.
  if (overdue) return replacing(overdue.member, retirementReason(overdue), 'repair');
  if (tenant.operation !== undefined || view.healthy.length < tenant.spec.members) return undefined;
  const { closed: closedZone, rebalanceTriedAt } = tenant.zones ?? {};
  const voters = membersIn(tenant, 'voting');
  // A member that clients still depend on waits here rather than in an open repair. That check needs the DNS records.
  // The regular health check does not read Cloud Map, so they are taken from the tenant's record.
  const listed = {
    ...observation,
    names: voters.flatMap(({ name, dns }) => (dns?.listed === false ? [] : name)),
  };
  const mayLeave = (voter: Voter): boolean => waitForClients(tenant, listed, view, now, voter) === undefined;
  const evacuated = voters.find(
    (voter) => closedZone?.evacuate && voter.zone === closedZone.zone && mayLeave(voter),
  );
  if (evacuated) return replacing(evacuated, `${evacuated.zone} is being evacuated`, 'planned');
  const due = retirements.find(({ isDue, member }) => isDue && mayLeave(member));
  if (due) return replacing(due.member, retirementReason(due), 'planned');
  const hasTried = now.getTime() - Date.parse(rebalanceTriedAt ?? '') < rebalanceAgainMs;
  return closedZone === undefined && isSpreadUneven(tenant, zones) && !hasTried
    ? { reason: 'members are unevenly spread over the zones', urgency: 'planned' }
    : undefined;
}

const replacing = ({ name }: Voter, reason: string, urgency: Finding['urgency']): Finding => ({
  reason: `${name}: ${reason}`,
  urgency,
  replace: { [name]: reason },
});
