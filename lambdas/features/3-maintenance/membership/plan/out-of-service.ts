// How every plan takes a voter out of service: its DNS record, then its leadership and the change stream. The step that
// follows passes rule S1, and makes the nanny close the open connections (node-image/src/member/service.ts). `nameVoters`
// puts the DNS record back when the member is healthy again.

import { waitSoon } from '../../../../engine/decide.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { MembershipStep } from '../../../../engine/step-sets.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { hasRecord, removeRecords, waitForDns } from '../../../1-cluster/dns/plan/records.ts';
import { isWorkSlow } from '../../../1-cluster/quorum/avoided.ts';
import { cutLinksOf } from '../../../1-cluster/quorum/links.ts';
import type { QuorumView, Voter } from '../../../1-cluster/quorum/quorum-view.ts';
import { reassignStream } from '../../../2-records/backup/plan/stream.ts';
import { chooseSuccessor } from './choose.ts';
import { waitForResolvers } from './clients.ts';

/**
 * The change stream goes last, so that the successor has been noting the times of revisions for as long as possible.
 * @returns undefined once no new client is sent to the member, and it has no role left
 */
export function takeOutOfService(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  view: QuorumView,
  voter: Voter,
): Decision<MembershipStep> | undefined {
  return (
    leaveDns(tenant, observation, now, voter) ??
    transferLeadership(tenant, observation, view, voter) ??
    (view.leader === undefined ? waitSoon('wait-for-leader', 'the leader is not known') : undefined) ??
    reassignStream(tenant, observation, view, voter.name)
  );
}

/** @returns undefined once no resolver gives out the voter's address */
export function leaveDns(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  voter: Voter,
): Decision<MembershipStep> | undefined {
  const records = observation.names.filter((name) => name === voter.name);
  return (
    waitForDns(tenant, observation) ??
    removeRecords(tenant, observation, records) ??
    waitForResolvers(tenant, now, voter)
  );
}

/**
 * Whether this tenant's members leave DNS for a restart or a defragmentation, which the names here call work. They stay
 * if they will be back before a DNS change could reach a client, or if the tenant is paused, because nothing would then
 * put their records back.
 */
export const leavesDnsForWork = (tenant: TenantRecord): boolean =>
  isWorkSlow(tenant) && tenant.paused === undefined;

/** The name of the voter, if it leaves DNS for such work. It stays if clients would find no other member. */
export function leavingDns(
  tenant: TenantRecord,
  observation: Observation,
  view: QuorumView,
  voter: Voter | undefined,
): string | undefined {
  const hasOther = view.healthy.some((other) => other !== voter && hasRecord(tenant, observation, other));
  return leavesDnsForWork(tenant) && hasOther ? voter?.name : undefined;
}

/** @returns undefined once the voter may be restarted or defragmented */
export const prepareForWork: typeof takeOutOfService = (tenant, observation, now, view, voter) =>
  leavingDns(tenant, observation, view, voter) === undefined
    ? transferLeadership(tenant, observation, view, voter)
    : takeOutOfService(tenant, observation, now, view, voter);

export function transferLeadership(
  tenant: TenantRecord,
  observation: Observation,
  view: QuorumView,
  { name }: Voter,
): Decision<'move-leadership'> | undefined {
  if (name !== view.leader?.name || view.voters.length === 1) return undefined;
  const to = chooseSuccessor(tenant, observation, view, name);
  // A successor with a cut link would lose a follower, and the repair would move leadership back.
  return to && cutLinksOf(tenant, observation, to) <= cutLinksOf(tenant, observation, view.leader)
    ? step({ kind: 'move-leadership', from: name, to: to.name })
    : waitSoon('wait-for-successor', `no other member can take over leadership from ${name}`);
}

/** Followers go first, so that leadership moves only once. */
export const nextInTurn = (voters: readonly Voter[], { leader }: QuorumView): Voter | undefined =>
  voters.find(({ name }) => name !== leader?.name) ?? voters[0];
