// Decides which voters clients should avoid. Such a voter still votes, but gets no DNS record.

import { quickWorkBytes } from '../../../../contracts/etcd/maintenance.ts';
import { isServing, statusOf } from '../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../engine/observe/observation.ts';
import { membersIn } from '../../../model/members.ts';
import { needsQuarantine } from '../../../model/record/consistency.ts';
import type { MemberIn } from '../../../model/record/member.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { busyUntil } from './failing.ts';

/** Whether a restart or a defragmentation takes so long that clients must not be sent to the member meanwhile. */
export const isWorkSlow = ({ space }: TenantRecord): boolean => (space?.dataBytes ?? 0) > quickWorkBytes;

/** Whether every other serving voter fails to reach the client port of this one. */
export function isClientPortBlocked(
  tenant: TenantRecord,
  { name, etcdId }: MemberIn<'voting'>,
  observation: Observation,
): boolean {
  const { maintenance, outOfService } = statusOf(name, tenant, observation) ?? {};
  // Such a member has closed the port on purpose.
  if (maintenance || outOfService) return false;
  const probes = membersIn(tenant, 'voting').flatMap((peer) => {
    const status = peer.name === name ? undefined : statusOf(peer.name, tenant, observation);
    return isServing(status) ? (status?.view?.members.find((entry) => entry.etcdId === etcdId) ?? []) : [];
  });
  // One witness is not enough: the fault may be its own.
  return probes.length > 1 && probes.every(({ reachable }) => !reachable);
}

/** Whether a repair has taken the member out of service because it is slow. */
export const isOutOfService = ({ slowness }: TenantRecord, name: string): boolean =>
  slowness?.out?.member === name;

/** Whether the member's nanny has closed its client port. */
export const refusesClients = (tenant: TenantRecord, name: string, observation: Observation): boolean =>
  statusOf(name, tenant, observation)?.outOfService === true;

/** Whether the record or the member's nanny says that it is out of service. */
export const hasNoClients = (tenant: TenantRecord, name: string, observation: Observation): boolean =>
  isOutOfService(tenant, name) || refusesClients(tenant, name, observation);

/** Why clients should not be sent to a voter, even if it reports itself healthy. */
export function whyAvoided(
  tenant: TenantRecord,
  voter: MemberIn<'voting'>,
  observation: Observation,
): string | undefined {
  if (needsQuarantine(tenant, voter.name)) return 'its data is not known to be right';
  if (hasNoClients(tenant, voter.name, observation)) return 'it is out of service';
  if (busyUntil(tenant, voter.name) !== undefined && isWorkSlow(tenant)) return 'it is being defragmented';
  return isClientPortBlocked(tenant, voter, observation)
    ? 'no other member reaches its client port'
    : undefined;
}
