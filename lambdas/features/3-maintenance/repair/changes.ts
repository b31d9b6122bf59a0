// The changes to `remediation`, the part of a tenant's record that describes its repair in progress.

import { without } from '../../../model/part.ts';
import type { Remediation } from '../../../model/record/repair.ts';
import type { Mutation, TenantRecord } from '../../../model/record/tenant.ts';

/** Changes the repair in progress. Nothing is saved without one. */
export const changingRepair =
  (change: (remediation: Remediation) => Remediation | undefined): Mutation =>
  (tenant) => {
    const remediation = tenant.remediation && change(tenant.remediation);
    return remediation && { ...tenant, remediation };
  };

const changed = (tenant: TenantRecord, change: (remediation: Remediation) => Remediation): TenantRecord =>
  changingRepair(change)(tenant) ?? tenant;

/** Begins a repair, in place of any that is open. */
export const withNewRepair = (
  tenant: TenantRecord,
  remediation: Pick<Remediation, 'operationId' | 'kind' | 'since' | 'reason' | 'quorumLostSince'>,
): TenantRecord => ({ ...tenant, remediation });

export const withoutRepair = (tenant: TenantRecord): TenantRecord => without(tenant, 'remediation');

/**
 * Sets what the API shows of the repair. A recovery adds its question to the operator and its source of data to the
 * reason.
 */
export const withRepairShownAs = (
  tenant: TenantRecord,
  shown: Partial<Pick<Remediation, 'kind' | 'reason' | 'wasAsked'>>,
): TenantRecord => changed(tenant, (remediation) => ({ ...remediation, ...shown }));

/** Repairs are rate-limited. This one waits until `turn`, and only the regular health checks run meanwhile. */
export const waitingUntil = (tenant: TenantRecord, turn: Date): TenantRecord =>
  changed(tenant, (remediation) => ({
    ...remediation,
    turn: { name: 'waiting', until: turn.toISOString() },
  }));

export const withTurnTaken = (tenant: TenantRecord, now: Date): TenantRecord =>
  changed(tenant, (remediation) => ({ ...remediation, turn: { name: 'taken', at: now.toISOString() } }));

/**
 * Records since when the quorum is lost, and since when the members show that the cluster is idle. Times that are
 * recorded already stay, as long as their argument is given.
 * @param now undefined clears both times, because the loss is over or has to be confirmed again
 */
export const withQuorumLost = (tenant: TenantRecord, now: Date | undefined, idleAt?: Date): TenantRecord =>
  changed(tenant, ({ quorumLostSince, idleSince, ...remediation }) => ({
    ...remediation,
    ...(now && { quorumLostSince: quorumLostSince ?? now.toISOString() }),
    ...(now && idleAt && { idleSince: idleSince ?? idleAt.toISOString() }),
  }));

/**
 * The repair continues on a new cluster, and forgets what it knew of the old one's members.
 * @param zoneOut a zone that is found to be out now
 */
export const withRepairOfNewCluster = (
  tenant: TenantRecord,
  zoneOut?: Remediation['zoneOut'],
): TenantRecord =>
  changed(tenant, ({ operationId, kind, since, reason, turn, wasAsked, zoneOut: before }) => ({
    ...{ operationId, kind, since, reason },
    ...(turn?.name === 'taken' && { turn }),
    ...((zoneOut ?? before) && { zoneOut: zoneOut ?? before }),
    ...(wasAsked && { wasAsked }),
  }));
