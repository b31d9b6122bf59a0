// The changes of a record when the members' data is found to agree or to differ. A *dispute* is open from the discovery
// of a difference until it is resolved. Its *verdict* (`trusted`) names the members whose data is right.

import { statusOf } from '../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../engine/observe/observation.ts';
import { membersIn } from '../../../model/members.ts';
import {
  type Copy,
  copiesOf,
  type Dispute,
  disputeOf,
  isSettled,
  type Split,
  withConsistency,
} from '../../../model/record/consistency.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { dividesTrusted } from './verdict.ts';

/** All voters have just had the same hash. That ends any dispute. */
export function withAgreement(
  tenant: TenantRecord,
  members: readonly string[],
  observation: Observation,
  now: Date,
): TenantRecord {
  const voters = membersIn(tenant, 'voting').flatMap(({ name }) => (members.includes(name) ? name : []));
  // These members started without etcd's own check of their data. The comparison has made up for it.
  const starts = voters.flatMap((name) => {
    const start = statusOf(name, tenant, observation)?.etcd.uncheckedStart;
    return start === undefined ? [] : [[name, start] as const];
  });
  const files = voters.flatMap((name) => {
    const file = statusOf(name, tenant, observation)?.databaseFile;
    return file === undefined ? [] : [[name, file] as const];
  });
  const agreed = {
    incarnation: tenant.incarnation.number,
    at: now.toISOString(),
    members: voters,
    ...(starts.length > 0 && { starts: Object.fromEntries(starts) }),
    ...(files.length > 0 && { files: Object.fromEntries(files) }),
  };
  return withConsistency(tenant, { agreed, comparing: undefined, retryAt: undefined, dispute: undefined });
}

/**
 * Whether no comparison can have raised the alarm CORRUPT in this cluster, so that the alarm has come with its data. That
 * holds until the cluster has formed, and while the survivor of a recovery is its only voter.
 */
const hasInheritedItsData = (tenant: TenantRecord): boolean =>
  tenant.incarnation.state !== 'formed' ||
  (tenant.remediation?.kind === 'recover' &&
    tenant.handover === undefined &&
    membersIn(tenant, 'voting').length === 1);

/** Opens a dispute, unless one is open already. */
export function withNewDispute(
  tenant: TenantRecord,
  reason: string,
  revision: number,
  now: Date,
): TenantRecord {
  const incarnation = hasInheritedItsData(tenant) ? 0 : tenant.incarnation.number;
  const dispute = { since: now.toISOString(), reason, incarnation, ...(revision > 0 && { revision }) };
  return withConsistency(tenant, { dispute: disputeOf(tenant) ?? dispute, comparing: undefined });
}

/**
 * Notes that a recovery starts from the member or backup `from`. The new cluster inherits the verdict only if the verdict
 * trusts that source. Otherwise the dispute continues without one.
 */
export function withSourceOfRecovery(tenant: TenantRecord, from: string): TenantRecord {
  if (disputeOf(tenant) === undefined || isSettled(tenant)) return tenant;
  const { trusted, ...dispute } = disputeOf(tenant)!;
  const verdict = trusted?.members.includes(from) && {
    trusted: { ...trusted, carriedFrom: tenant.handover!.incarnation },
  };
  return withConsistency(tenant, { dispute: { ...dispute, ...verdict } });
}

/**
 * Notes a round of hashes that has to be repeated. If it divides the trusted members, their verdict is revoked at once.
 * Otherwise, if one of them were lost, a recovery would trust the other without a question.
 */
export function withRoundOfHashes(tenant: TenantRecord, lastSplit: Split): TenantRecord | undefined {
  const dispute = disputeOf(tenant);
  if (dispute === undefined || !dividesTrusted(dispute, lastSplit)) return withDispute(tenant, { lastSplit });
  const { trusted: _revoked, chosenAt: _chosenAt, backup, ...undecided } = dispute;
  const consulted = backup && { backup: { problem: 'the members that matched it differ now', ...backup } };
  return withConsistency(tenant, { dispute: { ...undecided, ...consulted, lastSplit } });
}

/** Changes the open dispute. Nothing is saved without one. */
export function withDispute(tenant: TenantRecord, change: Partial<Dispute>): TenantRecord | undefined {
  const dispute = disputeOf(tenant);
  return dispute && withConsistency(tenant, { dispute: { ...dispute, ...change } });
}

/** Notes an order that begins, renews or ends the quarantine of these members, and forgets the members that have left. */
export function withQuarantineOrder(
  tenant: TenantRecord,
  members: readonly string[],
  isQuarantined: boolean,
  now: Date,
): TenantRecord {
  const at = now.toISOString();
  const earlier = Object.entries(tenant.consistency?.quarantine ?? {});
  const orders = Object.fromEntries(earlier.filter(([name]) => name in tenant.members));
  for (const name of members) {
    const since = orders[name]?.isQuarantined === isQuarantined ? orders[name].since : at;
    orders[name] = { isQuarantined, since, at };
  }
  return withConsistency(tenant, { quarantine: orders });
}

/** Notes the state of these snapshots, by member. */
export const withCopies = (tenant: TenantRecord, copies: Record<string, Copy>): TenantRecord | undefined =>
  withDispute(tenant, { copies: { ...copiesOf(tenant), ...copies } });
