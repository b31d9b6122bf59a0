import { waitSoon } from '../../../../engine/decide.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { MembershipStep } from '../../../../engine/step-sets.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { waitForDns } from '../../../1-cluster/dns/plan/records.ts';
import { describeVoters, quorumView } from '../../../1-cluster/quorum/quorum-view.ts';
import { waitForClients } from './clients.ts';
import { takeOutOfService } from './out-of-service.ts';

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
  return (
    waitForDns(tenant, observation) ??
    // Also for a member that a repair has taken out of DNS: clients may still know no other one.
    waitForClients(tenant, observation, view, now, member) ??
    takeOutOfService(tenant, observation, now, view, member) ??
    remove
  );
}
