import { isPatchOf } from '../../../../contracts/etcd/substitute.ts';
import { waitSoon } from '../../../engine/decide.ts';
import { type Decision, step } from '../../../engine/step.ts';
import type { MembershipStep } from '../../../engine/step-sets.ts';
import { waitForResume, waitForSources } from '../../../engine/waits.ts';
import { plural } from '../../../lib/amounts.ts';
import { dueShard } from '../../../model/due-shard.ts';
import { membersIn } from '../../../model/members.ts';
import type { TenantRecord } from '../../../model/tenant.ts';
import { corruptReason, isCorrupt, statusOf } from '../../../observe/nanny-status.ts';
import type { Observation } from '../../../observe/observation.ts';
import { hasRecord, waitForDns } from '../../dns/plan/records.ts';
import { describeVoters, type QuorumView, quorumView, type Voter } from '../../quorum/quorum-view.ts';
import { nospaceReason } from '../../space/observe.ts';
import { zonesToSpreadOver } from '../../zones/open-zones.ts';
import { leaveZone } from '../../zones/plan/placement.ts';
import { replaceRequestsOf } from '../state.ts';
import { admitNewMembers } from './admit-members.ts';
import {
  chooseLeavingMember,
  chooseOutgoingVoter,
  chooseReplaced,
  type MembershipContext,
  zoneForNewMember,
} from './choose.ts';
import { clearLeaving, clearListed, clearVanished } from './clear-leaving.ts';
import { waitForClients } from './clients.ts';
import { leavingDns } from './out-of-service.ts';
import { isOutdated } from './outdated.ts';
import { inOrder, request } from './replace.ts';
import { retireMember } from './retire-member.ts';

/**
 * If more members than this are leaving, the next new member waits, so that a record usually holds at most 7 members.
 */
const leavingAtOnce = 1;

/**
 * Brings a healthy cluster to its spec. It adds one learner at a time, replaces outdated or requested members by surge,
 * and removes surplus members. Redundancy never drops in the process.
 *
 * @param restarting the voter that the caller takes out of service next, whose DNS record must not be put back
 * @returns undefined when nothing is left to do
 */
export function converge(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  cell: MembershipContext,
  restarting?: Voter,
): Decision<MembershipStep> | undefined {
  const view = quorumView(tenant, observation, now);
  const context = { ...cell, zones: zonesToSpreadOver(tenant, observation, cell.zones, now) };
  const newMembers = membersIn(tenant, 'requested', 'launching', 'joined', 'learner').length;
  const surplus = view.voters.length > tenant.spec.members && newMembers === 0;
  const leavingMember = surplus ? chooseLeavingMember(tenant, observation, now, view, cell) : undefined;
  const first = clearVanished(view) ?? clearListed(tenant, view);
  if (first) return first;
  const draining = leavingMember?.name ?? leavingDns(tenant, observation, view, restarting);
  const outgoing = chooseOutgoingVoter(tenant, observation, now, view, cell);
  const moving =
    dropRequested(tenant, view, context) ??
    leaveZone(tenant, observation, now) ??
    admitNewMembers(tenant, observation, now, { draining, outgoing }) ??
    (leavingMember
      ? retireMember(
          tenant,
          observation,
          now,
          leavingMember.name,
          whyLeaving(tenant, leavingMember.name, context),
          {
            surge: true,
          },
        )
      : bringNext(tenant, observation, view, now, context));
  return (
    inOrder(tenant, moving, clearLeaving(tenant, observation, now, view)) ?? waitForDns(tenant, observation)
  );
}

/**
 * Drops a requested member that the spec no longer needs. Without capacity in AWS, the operation would otherwise wait
 * for a member that would only leave again.
 */
function dropRequested(
  tenant: TenantRecord,
  view: QuorumView,
  context: MembershipContext,
): Decision<MembershipStep> | undefined {
  const { members } = tenant.spec;
  const [requested] = membersIn(tenant, 'requested');
  if (requested === undefined || view.voters.length < members) return undefined;
  if (chooseReplaced(tenant, view, context) !== undefined) return undefined;
  return step({
    kind: 'remove-member',
    member: requested.name,
    reason: `the spec says ${plural(members, 'member')}`,
  });
}

function bringNext(
  tenant: TenantRecord,
  observation: Observation,
  view: QuorumView,
  now: Date,
  context: MembershipContext,
): Decision<MembershipStep> | undefined {
  const { zones } = context;
  const { members } = tenant.spec;
  const missing = view.voters.length < members;
  const replaced = missing ? undefined : chooseReplaced(tenant, view, context);
  if (!missing && replaced === undefined) return undefined;
  const leaving = membersIn(tenant, 'leaving').length;
  if (leaving > leavingAtOnce) return undefined;
  // Wait for clients before the new member is added. With one extra voter, two are in one zone, and an outage of that
  // zone would break the quorum.
  const unknown = replaced && waitForClients(tenant, observation, view, now, replaced.member);
  if (unknown) return leaving > 0 ? undefined : unknown;
  const turn = dueShard(tenant.tenantId) % zones.length;
  const { version } = tenant.spec;
  const emptiest = zoneForNewMember(tenant, zones, turn);
  const home = replaced?.member.zone;
  return home !== undefined
    ? request(tenant, now, members + 1, { zone: zones.includes(home) ? home : emptiest, version })
    : request(tenant, now, members, {
        zone: emptiest,
        // During a downgrade in place, a new member runs the version that the others run.
        ...(!context.keepOutdated && { version }),
      });
}

export function whyLeaving(
  tenant: TenantRecord,
  name: string,
  { taskDefinitions }: MembershipContext,
): string {
  const asked = replaceRequestsOf(tenant)[name];
  if (asked !== undefined) return asked;
  return isOutdated(tenant, tenant.members[name]!, taskDefinitions)
    ? 'a member that matches the spec has taken its place'
    : `the spec says ${plural(tenant.spec.members, 'member')}`;
}

/** Checks that block any operation. */
export function preflight(
  tenant: TenantRecord,
  observation: Observation,
  view: QuorumView,
): Decision<MembershipStep> | undefined {
  if (tenant.paused !== undefined) return waitForResume(tenant.paused);
  if (tenant.incarnation.state !== 'formed')
    return waitSoon('wait-for-cluster', 'the cluster has not formed', 5);
  if (view.unhealthy.length > 0) {
    return step({
      kind: 'begin-remediation',

      reason: describeVoters(view, view.unhealthy),
    });
  }
  if (isCorrupt(observation)) return step({ kind: 'begin-remediation', reason: corruptReason });
  if (view.changed !== undefined && view.unclear === undefined) {
    return step({ kind: 'begin-remediation', reason: view.changed });
  }
  if (view.ambiguous) return waitSoon('wait-for-clear-view', view.ambiguous, 5);
  if (view.unsure.length > 0) {
    return waitSoon(
      'wait-for-voters',
      `the health of these members is unconfirmed: ${describeVoters(view, view.unsure)}`,
      5,
    );
  }
  if (view.nospace) return step({ kind: 'begin-remediation', reason: nospaceReason });
  return waitForSources(observation);
}

/** Whether the members' count, DNS records, versions and settings match the spec, and all members are healthy. */
export function isConverged(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  { taskDefinitions }: MembershipContext,
): boolean {
  const view = quorumView(tenant, observation, now);
  return (
    view.ambiguous === undefined &&
    observation.unread?.names === undefined &&
    tenant.dns?.changes === undefined &&
    Object.keys(tenant.members).length === tenant.spec.members &&
    view.healthy.length === tenant.spec.members &&
    view.listed?.length === tenant.spec.members &&
    view.voters.every(
      (voter) =>
        isPatchOf(statusOf(voter.name, tenant, observation)?.self?.version, tenant.spec.version) &&
        !isOutdated(tenant, voter, taskDefinitions) &&
        !(voter.name in replaceRequestsOf(tenant)),
    ) &&
    (tenant.dns?.serviceId === undefined ||
      view.voters.every((voter) => hasRecord(tenant, observation, voter)))
  );
}
