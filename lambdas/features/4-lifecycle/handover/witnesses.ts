// Tells a handover (the replacement of a cluster) which members of the old cluster hold data, and what they report
// about it.

import type { LogPosition } from '../../../../contracts/etcd/raft-log.ts';
import type { NannyStatus } from '../../../../contracts/wire/admin.ts';
import type { Seal } from '../../../../contracts/wire/recovery.ts';
import { statusOf } from '../../../engine/observe/nanny-status.ts';
import { hasEnded, type Observation } from '../../../engine/observe/observation.ts';
import { membersIn } from '../../../model/members.ts';
import { handoverOf, type Saved } from '../../../model/record/handover.ts';
import type { MemberIn } from '../../../model/record/member.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

export type DataMember = MemberIn<'voting' | 'learner'>;

/**
 * The members that may hold acknowledged writes. Learners count, because etcd may have promoted one before the record
 * says so.
 */
export const dataMembers = (tenant: TenantRecord): DataMember[] => membersIn(tenant, 'voting', 'learner');

/** Whether it is the snapshot of a learner or of a member that is leaving. */
export const isOfNonVoter = ({ members }: TenantRecord, saved: Saved | undefined): boolean =>
  saved?.source.kind === 'survivor' && ['learner', 'leaving'].includes(members[saved.from]?.state ?? '');

/** A member whose nanny answers and has data. */
export interface Witness {
  readonly member: DataMember;
  readonly status: NannyStatus;
  /** The end of its Raft log. Absent if its nanny cannot tell it. */
  readonly log: LogPosition | undefined;
}

export function witnessesOf(tenant: TenantRecord, observation: Observation): Witness[] {
  return dataMembers(tenant).flatMap((member) => {
    const status = statusOf(member.name, tenant, observation);
    // A `refusing` member reports `data-lost` too, but has its data: etcd refuses to start because a peer has another
    // hash.
    if (status === undefined || (status.etcd.state === 'data-lost' && !status.refusing)) return [];
    const read = observation.logs?.[member.name];
    const log = read && { term: read.term, index: read.index };
    return { member, status, log };
  });
}

/** What a member reports about its data while etcd is stopped, whether it was sealed or etcd refuses to start. */
export const stoppedData = ({ refusing, sealed }: NannyStatus): Omit<Seal, 'id'> | undefined =>
  refusing ?? sealed;

/** The highest revision that the cluster is known to have committed, because a member has applied it or S3 has it. */
export function knownRevision(tenant: TenantRecord, observation: Observation): number {
  const { listing, saved = [] } = handoverOf(tenant) ?? {};
  const { last, holder } = tenant.backups ?? {};
  const statuses = witnessesOf(tenant, observation).map(({ status }) => status);
  const revisions = [
    ...statuses.flatMap(({ self, sealed, backup }) => [(self ?? sealed)?.revision, backup?.shippedRevision]),
    ...saved.flatMap(({ source }) => (source.kind === 'backup' ? source.revision : [])),
    ...[last?.revision, holder?.shippedRevision, listing?.backups?.pin?.expectedRevision],
  ];
  return Math.max(tenant.highestRevision, ...revisions.map((revision) => revision ?? 0));
}

/** The zone of the members that do not answer although their tasks have not stopped, if they share one. It may be out. */
export function silentZone(tenant: TenantRecord, observation: Observation, now: Date): string | undefined {
  const isSilent = (member: DataMember): boolean =>
    observation.nannies[member.name]?.reachable === false && !hasEnded(member, observation, now);
  const [zone, ...others] = new Set(
    dataMembers(tenant).flatMap((member) => (isSilent(member) ? member.zone : [])),
  );
  return others.length === 0 ? zone : undefined;
}
