// Brings the members of a healthy cluster in line with the spec: their number, version and settings. Redundancy never
// drops in the process, because a member is replaced by surge: the new member joins as a learner and is promoted, and only
// then is the old one removed. One member is added at a time.

import { plural } from '../../../../../contracts/api/amounts.ts';
import { isPatchOf } from '../../../../../contracts/etcd/substitute.ts';
import { waitSoon } from '../../../../engine/decide.ts';
import { corruptReason, isCorrupt, statusOf } from '../../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { MembershipStep } from '../../../../engine/step-sets.ts';
import { waitForSources } from '../../../../engine/waits.ts';
import { dueShard } from '../../../../model/due-shard.ts';
import { membersIn } from '../../../../model/members.ts';
import { replaceRequestsOf } from '../../../../model/record/membership.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { hasRecord, waitForDns } from '../../../1-cluster/dns/plan/records.ts';
import { isBrieflyUnready } from '../../../1-cluster/quorum/blip.ts';
import {
  describeVoters,
  type QuorumView,
  quorumView,
  type Voter,
} from '../../../1-cluster/quorum/quorum-view.ts';
import { nospaceReason } from '../../../1-cluster/space/observe.ts';
import { zonesToSpreadOver } from '../../../1-cluster/zones/open-zones.ts';
import { leaveZone } from '../../../1-cluster/zones/plan/placement.ts';
import { isHalfDone } from '../half-done.ts';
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
import { holdForPause } from './pause.ts';
import { inOrder, request } from './replace.ts';
import { retireMember } from './retire-member.ts';

/** If more members than this are leaving, the next new member waits, so that a record usually holds at most 7 members. */
const leavingAtOnce = 1;

/**
 * @param restarting the voter that the caller takes out of service next, whose DNS record must not be put back
 * @returns undefined when nothing is left to do
 */
export function converge(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  context: MembershipContext,
  restarting?: Voter,
): Decision<MembershipStep> | undefined {
  const view = quorumView(tenant, observation, now);
  // etcd's member list has to match the record before anything else changes.
  const catchingUp = clearVanished(view) ?? clearListed(tenant, view);
  if (catchingUp) return catchingUp;

  // Members that etcd no longer lists are cleared away while the next change is under way.
  const change = changeMembers(tenant, observation, now, view, context, restarting);
  const cleanUp = clearLeaving(tenant, observation, now, view);
  return inOrder(tenant, change, cleanUp) ?? waitForDns(tenant, observation);
}

/** Continues with the member that is joining. If there is none, removes a surplus voter or requests the next member. */
function changeMembers(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
  context: MembershipContext,
  restarting: Voter | undefined,
): Decision<MembershipStep> | undefined {
  // `context` has all zones of the cell. A new member may go only to some of them.
  const inOpenZones = { ...context, zones: zonesToSpreadOver(tenant, observation, context.zones, now) };
  const isMemberJoining = membersIn(tenant, 'requested', 'launching', 'joined', 'learner').length > 0;
  const surplusVoter =
    view.voters.length > tenant.spec.members && !isMemberJoining
      ? chooseLeavingMember(tenant, observation, now, view, context)
      : undefined;

  const admitting =
    dropUnneededRequest(tenant, view, inOpenZones) ??
    leaveZone(tenant, observation, now) ??
    admitNewMembers(tenant, observation, now, {
      // The voter that has to stay out of DNS.
      draining: surplusVoter?.name ?? leavingDns(tenant, observation, view, restarting),
      // The voter that will be surplus once the new member votes.
      outgoing: chooseOutgoingVoter(tenant, observation, now, view, context),
    });
  if (admitting) return admitting;

  if (surplusVoter === undefined) return requestNextMember(tenant, observation, view, now, inOpenZones);
  const reason = whyLeaving(tenant, surplusVoter.name, inOpenZones);
  return retireMember(tenant, observation, now, surplusVoter.name, reason, { surge: true });
}

/**
 * Drops a member that has not been launched yet, and that the spec no longer needs. Without capacity in AWS, the
 * operation would otherwise wait for a member that would only leave again.
 */
function dropUnneededRequest(
  tenant: TenantRecord,
  view: QuorumView,
  context: MembershipContext,
): Decision<MembershipStep> | undefined {
  const { members } = tenant.spec;
  const [unlaunched] = membersIn(tenant, 'requested');
  if (unlaunched === undefined || view.voters.length < members) return undefined;
  if (chooseReplaced(tenant, view, context) !== undefined) return undefined;
  return step({
    kind: 'remove-member',
    member: unlaunched.name,
    reason: `the spec says ${plural(members, 'member')}`,
  });
}

/** Requests a member that is missing or, if there are enough, the replacement of a voter. */
function requestNextMember(
  tenant: TenantRecord,
  observation: Observation,
  view: QuorumView,
  now: Date,
  context: MembershipContext,
): Decision<MembershipStep> | undefined {
  const { zones, keepOutdated } = context;
  const { members, version } = tenant.spec;
  const leavingCount = membersIn(tenant, 'leaving').length;
  if (leavingCount > leavingAtOnce) return undefined;
  // Of several equally empty zones, different tenants pick different ones.
  const emptiestZone = () => zoneForNewMember(tenant, zones, dueShard(tenant.tenantId) % zones.length);

  if (view.voters.length < members) {
    // During a downgrade in place, a new member runs the version that the others run.
    return request(tenant, now, members, { zone: emptiestZone(), ...(!keepOutdated && { version }) });
  }

  const old = chooseReplaced(tenant, view, context)?.member;
  if (old === undefined) return undefined;
  // Wait for clients before the new member is added. With one extra voter, two are in one zone, and an outage of that
  // zone would break the quorum.
  const clientWait = waitForClients(tenant, observation, view, now, old);
  // While a member is still leaving, the plan waits for that member instead.
  if (clientWait) return leavingCount > 0 ? undefined : clientWait;
  const zone = zones.includes(old.zone) ? old.zone : emptiestZone();
  return request(tenant, now, members + 1, { zone, version });
}

/** The reason that the timeline gives for the removal of a healthy voter. */
export function whyLeaving(
  tenant: TenantRecord,
  name: string,
  { taskDefinitions }: MembershipContext,
): string {
  const reasonOfRequest = replaceRequestsOf(tenant)[name];
  if (reasonOfRequest !== undefined) return reasonOfRequest;
  return isOutdated(tenant, tenant.members[name]!, taskDefinitions)
    ? 'a member that matches the spec has taken its place'
    : `the spec says ${plural(tenant.spec.members, 'member')}`;
}

/**
 * The checks before each step of any operation. A fault begins a repair, which suspends the operation. The
 * operation waits out a single failed readiness check, because a repair would also stop a fleet patch.
 *
 * @returns undefined if the operation may go on
 */
export function preflight(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
): Decision<MembershipStep> | undefined {
  if (tenant.paused === undefined) return checkCluster(tenant, observation, now, view);
  // Whatever has kept `finishChange` from completing the change is left to a repair, also during a pause.
  const obstacle = isHalfDone(tenant) ? checkCluster(tenant, observation, now, view) : undefined;
  return obstacle ?? holdForPause(tenant, observation, view, tenant.paused);
}

function checkCluster(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
): Decision<MembershipStep> | undefined {
  if (tenant.incarnation.state !== 'formed')
    return waitSoon('wait-for-cluster', 'the cluster has not formed', 5);
  const isBlip = (voter: Voter) => isBrieflyUnready(voter, statusOf(voter.name, tenant, observation), now);
  if (!view.unhealthy.every(isBlip))
    return step({ kind: 'begin-remediation', reason: describeVoters(view, view.unhealthy) });
  if (isCorrupt(observation)) return step({ kind: 'begin-remediation', reason: corruptReason });
  // A client has changed the member list. A repair can undo that only if the view is clear in every other respect.
  if (view.changed !== undefined && view.unclear === undefined) {
    return step({ kind: 'begin-remediation', reason: view.changed });
  }
  if (view.ambiguous) return waitSoon('wait-for-clear-view', view.ambiguous, 5);
  const unconfirmed = [...view.unhealthy, ...view.unsure];
  if (unconfirmed.length > 0) {
    return waitSoon(
      'wait-for-voters',
      `the health of these members is unconfirmed: ${describeVoters(view, unconfirmed)}`,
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
