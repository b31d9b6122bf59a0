import { waitSoon } from '../../../engine/decide.ts';
import { type Decision, step } from '../../../engine/step.ts';
import type { MembershipStep } from '../../../engine/step-sets.ts';
import type { TenantRecord } from '../../../model/tenant.ts';
import type { Observation } from '../../../observe/observation.ts';
import { reassignStream } from '../../backup/plan/stream.ts';
import { dnsChangesOf, waitForDns } from '../../dns/plan/records.ts';
import { describeVoters, type QuorumView, quorumView } from '../../quorum/quorum-view.ts';
import { chooseSuccessor } from './choose.ts';
import { waitForClients, waitForResolvers } from './clients.ts';

/**
 * Removes one member from the cluster; clearLeaving then stops its task and forgets it.
 *
 * @param options.surge true if the member is healthy and others can take over. Its DNS record is removed once clients
 * know another member, then leadership is transferred, the change stream is reassigned and the member is removed.
 * Each step needs a full, unambiguous view. If false, the member is dead or unhealthy and leaves etcd immediately,
 * provided that S1 allows it.
 * @returns undefined once the member is leaving or gone
 */
export function retireMember(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  name: string,
  reason: string,
  options: { readonly surge: boolean },
): Decision<MembershipStep> | undefined {
  const member = tenant.members[name];
  if (member === undefined || member.state === 'leaving') return undefined;
  const remove = step({ kind: 'remove-member', member: name, reason });
  if (!options.surge || member.state !== 'voting') return remove;

  const view = quorumView(tenant, observation, now);
  if (view.vanished.includes(member)) return remove;
  if (view.ambiguous) return waitSoon('wait-for-clear-view', view.ambiguous);
  const others = [...view.unhealthy, ...view.unsure, ...view.coming].filter((voter) => voter.name !== name);
  if (others.length > 0) {
    return waitSoon(
      'wait-for-voters',
      `${name} stays while other members are unhealthy: ${describeVoters(view, others)}`,
      5,
    );
  }
  // Covers both the new member's registration and the removal of this member's DNS record.
  const changing = waitForDns(tenant, observation);
  if (changing) return changing;
  // Also for a member that a repair has taken out of DNS: clients may still know no other one.
  const unknown = waitForClients(tenant, observation, view, now, member);
  if (unknown) return unknown;
  if (observation.names.includes(name))
    return step({ kind: 'deregister-names', ...dnsChangesOf(tenant, [name]) });
  const resolving = waitForResolvers(tenant, now, member);
  if (resolving) return resolving;
  return moveRoles(tenant, observation, view, name) ?? remove;
}

/** The change stream goes last, so that the successor has been noting the times of revisions for as long as possible. */
function moveRoles(
  tenant: TenantRecord,
  observation: Observation,
  view: QuorumView,
  name: string,
): Decision<MembershipStep> | undefined {
  if (view.leader?.name === name) {
    const to = chooseSuccessor(tenant, observation, view, name);
    if (to === undefined)
      return waitSoon('wait-for-successor', `no other member can take over leadership from ${name}`);
    return step({ kind: 'move-leadership', from: name, to: to.name });
  }
  if (view.leader === undefined) return waitSoon('wait-for-leader', 'the leader is not known');
  return reassignStream(tenant, observation, view, name);
}
