import { membersAre, plural } from '../../../../../contracts/api/amounts.ts';
import { isServing, statusOf } from '../../../../engine/observe/nanny-status.ts';
import { isBeingDeleted } from '../../../../model/deletion.ts';
import { membersIn, namesOf } from '../../../../model/members.ts';
import { type ConditionState, isFalse, isTrue, isUnknown } from '../../../../model/record/condition.ts';
import { isDisputed, needsQuarantine } from '../../../../model/record/consistency.ts';
import { handoverOf } from '../../../../model/record/handover.ts';
import { isClientPortBlocked } from '../../quorum/avoided.ts';
import { type ConditionInput, describeUnconfirmed } from '../../quorum/census.ts';
import { quorumLoss } from '../../quorum/health-problem.ts';
import { isClusterStalled } from '../../quorum/stall.ts';
import { describeLargeLease } from '../clients.ts';
import { lookupOf } from '../resolved.ts';
import { readyBeforeCutover } from './before-cutover.ts';

type Input = Omit<ConditionInput, 'cell'>;

export const nameUnresolved = 'NameUnresolved';
export const alarmRaised = 'AlarmRaised';
export const majorityUnreachable = 'MajorityUnreachable';

const quarantined =
  "The members' data differs, so they refuse clients until it is known which copy is right.";

/**
 * The definition of "available": the tenant's name resolves to a member that has just served a linearizable read and to
 * none whose data is disputed, and no etcd alarm blocks writes. A nanny makes that read through its member's client port
 * every second, as part of /readyz.
 */
export function ready(input: Input): ConditionState {
  const { tenant, observation, census } = input;
  if (tenant.incarnation.state !== 'formed')
    return readyBeforeCutover(tenant) ?? isFalse('Starting', 'The cluster has not formed yet.');
  const voters = membersIn(tenant, 'voting');
  const statusOfVoter = ({ name }: { readonly name: string }) => statusOf(name, tenant, observation);
  const alarms = new Set(voters.flatMap((voter) => statusOfVoter(voter)?.alarms ?? []).map((a) => a.alarm));
  const isQuarantined = voters.every(
    (voter) => needsQuarantine(tenant, voter.name) && statusOfVoter(voter)?.outOfService,
  );
  if (alarms.size > 0) {
    const blocked = `Writes are blocked by the etcd alarm ${[...alarms].sort().join(' and ')}.`;
    return isFalse(alarmRaised, isQuarantined ? `${blocked} ${quarantined}` : blocked);
  }
  if (isQuarantined) return isFalse('DataDiffers', quarantined);

  const serving = voters.filter(
    (voter) =>
      isServing(statusOfVoter(voter)) &&
      !statusOfVoter(voter)!.outOfService &&
      !isClientPortBlocked(tenant, voter, observation),
  );
  // A member may still report that it serves for a few seconds after the others are gone, so a certain loss overrules
  // it.
  const loss = serving.length < census.quorum ? quorumLoss(tenant, observation, input.now) : undefined;
  if (serving.length === 0 || loss?.certain) return withoutServingMember(input, loss?.mayServe === true);

  // etcd raises NOSPACE only when a write arrives (`quotaAlarmer.check` in etcd's
  // server/etcdserver/api/v3rpc/quota.go), so a full database may have no alarm yet.
  const isFull = (voter: (typeof voters)[number]): boolean =>
    statusOfVoter(voter)!.self!.dbSize >= (voter.made?.quotaMiB ?? tenant.spec.quotaMiB) * 2 ** 20;
  if (serving.every(isFull))
    return isFalse(
      alarmRaised,
      'The database has reached its quota, so the next write raises the alarm NOSPACE.',
    );

  const lookup = lookupOf(tenant, observation);
  const mayBeInDns = ({ ip }: (typeof voters)[number]): boolean =>
    'problem' in lookup || lookup.addresses.includes(ip);
  // If the members' data differs, no client may reach a member whose copy is in dispute. A member in maintenance
  // counts, because it can answer again at any moment, without another check.
  const mayAnswer = [...serving, ...census.unconfirmed, ...census.inMaintenance];
  const disputed = voters.filter(
    (voter) => mayAnswer.includes(voter) && isDisputed(tenant, voter.name) && mayBeInDns(voter),
  );
  if (disputed.length > 0)
    return isFalse(
      'DataDiffers',
      `The members' data differs, and clients may read a wrong copy from ${namesOf(disputed)}.`,
    );
  if ('problem' in lookup) return isUnknown('LookupFailed', lookup.problem);
  const resolved = voters.filter(({ ip }) => lookup.addresses.includes(ip));
  const summary = `${membersAre(serving.length, voters.length)} serving`;
  if (resolved.some((voter) => serving.includes(voter))) return isTrue('QuorumServes', `${summary}.`);
  if (resolved.some((voter) => census.unconfirmed.includes(voter)))
    return isUnknown('MembersUnconfirmed', describeUnconfirmed(census));
  const what = lookup.addresses.length === 0 ? 'does not resolve' : 'resolves to none of them';
  return isFalse(nameUnresolved, `${summary}, but the DNS name ${what}.`);
}

/** @param mayServe the members that cannot be reached may still be serving clients */
function withoutServingMember(
  { tenant, observation, now, census }: Input,
  mayServe: boolean,
): ConditionState {
  const { healthy, unconfirmed, members, quorum } = census;
  if (unconfirmed.length > 0 && healthy.length + unconfirmed.length >= quorum)
    return isUnknown('MembersUnconfirmed', describeUnconfirmed(census));
  const { cause = 'recover', stage } = handoverOf(tenant) ?? {};
  // A restore or a hibernation has stopped the members on purpose.
  if (cause !== 'recover' && stage?.name !== 'prepare') {
    const purpose = isBeingDeleted(tenant) ? 'final backup' : 'hibernation';
    return isFalse('Stopped', `The cluster is stopped for the ${cause === 'restore' ? cause : purpose}.`);
  }
  if (isClusterStalled(tenant, observation, now)) {
    const lease = tenant.health?.largeLease;
    const stalled =
      'The cluster has a leader, but its members are too far behind with applying writes to answer.';
    return isFalse('Stalled', lease ? `${stalled} ${describeLargeLease(lease)}` : stalled);
  }
  if (!mayServe)
    return isFalse('QuorumLost', `No quorum: ${membersAre(healthy.length, members.length)} healthy.`);
  return isUnknown(
    majorityUnreachable,
    `The control plane sees ${healthy.length} of ${plural(members.length, 'member')} serving. ECS does not report the unreachable members as stopped, so they may be serving clients.`,
  );
}
