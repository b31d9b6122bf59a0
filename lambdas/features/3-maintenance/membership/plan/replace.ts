import { backoffWait } from '../../../../engine/backoff.ts';
import { firstOf } from '../../../../engine/decide.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { MembershipStep } from '../../../../engine/step-sets.ts';
import type { RequestMembers } from '../../../../engine/steps/members.ts';
import { membersIn } from '../../../../model/members.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { type QuorumView, quorumView, type Voter } from '../../../1-cluster/quorum/quorum-view.ts';
import { admitNewMembers, nameVoters } from './admit-members.ts';
import { clearLeaving, clearVanished } from './clear-leaving.ts';
import { waitForClients } from './clients.ts';
import { retireMember } from './retire-member.ts';

type NewMemberRequest = Omit<RequestMembers, 'kind' | 'zones'> & { readonly zone: string };

/**
 * Replaces a dead or unhealthy voter. It is removed from etcd first, because no member can be added before that
 * (safety rule S2). Its task is stopped while the new member starts.
 *
 * @param newMember where to place the new member; if undefined, none is requested, for example because a zone is out
 * @param outgoing a healthy voter that will leave once the learner is promoted, and so must not get its DNS record back
 * @returns undefined when the cluster has as many voters as the spec says, all with DNS records
 */
export function replaceDead(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  dead: { readonly name: string; readonly reason: string } | undefined,
  newMember: NewMemberRequest | undefined,
  outgoing?: Voter,
): Decision<MembershipStep> | undefined {
  const view = quorumView(tenant, observation, now);
  const retire =
    clearVanished(view) ??
    (dead && retireMember(tenant, observation, now, dead.name, dead.reason, { surge: false }));
  if (retire) return retire;
  // `nameVoters` adds missing DNS records. Unlike `??`, `firstOf` lets a later part take a step while an earlier one
  // waits.
  const coming = firstOf(
    nameVoters(tenant, observation, view, outgoing?.name),
    request(tenant, now, tenant.spec.members, newMember),
    admitNewMembers(tenant, observation, now, { outgoing }),
  );
  return inOrder(tenant, coming, clearLeaving(tenant, observation, now, view));
}

/**
 * The new member's steps go first, because they take longest. After a failed attempt the leaving member goes first.
 * Otherwise its DNS record and its task would remain for as long as launches fail.
 */
export const inOrder = (
  tenant: TenantRecord,
  coming: Decision<MembershipStep> | undefined,
  going: Decision<MembershipStep> | undefined,
): Decision<MembershipStep> | undefined =>
  tenant.schedule.backoff === undefined ? firstOf(coming, going) : firstOf(going, coming);

/**
 * Begins to replace a healthy voter, once no client depends on it. `admitNewMembers` then promotes the new member, and
 * `converge` removes the surplus voter.
 */
export function beginSurge(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
  old: Voter,
  newMember: NewMemberRequest,
): Decision<MembershipStep> | undefined {
  return (
    waitForClients(tenant, observation, view, now, old) ??
    request(tenant, now, tenant.spec.members + 1, newMember)
  );
}

/** Requests one new member at a time, until `upTo` members are present or joining. */
export function request(
  tenant: TenantRecord,
  now: Date,
  upTo: number,
  newMember: NewMemberRequest | undefined,
): Decision<MembershipStep> | undefined {
  if (newMember === undefined) return undefined;
  const onTheirWay = membersIn(tenant, 'requested', 'launching', 'joined', 'learner').length;
  if (onTheirWay > 0 || membersIn(tenant, 'voting').length >= upTo) return undefined;
  const { zone, ...more } = newMember;
  return backoffWait(tenant, now) ?? step({ kind: 'request-members', zones: [zone], ...more });
}
