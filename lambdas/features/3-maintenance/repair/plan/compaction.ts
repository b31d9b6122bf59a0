// Chooses how far to compact the history of a database that is short of space. A watch that has fallen behind the
// compacted revision has to start again, so recent history goes only if older history has freed too little.

import type { NannyStatus } from '../../../../../contracts/wire/admin.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { RepairStep } from '../../../../engine/step-sets.ts';
import { runningSince } from '../../../../model/record/repair.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { waitSoon } from '../../membership/plan/index.ts';

const revisionsKept = 1_000;
/** A change stream that works stores a write within a few seconds. */
const streamWaitMs = 30_000;

export interface History {
  readonly tenant: TenantRecord;
  /** Of the healthy voters. */
  readonly statuses: readonly NannyStatus[];
  readonly nospace: boolean;
  readonly now: Date;
}

export const hasCompacted = ({ remediation }: TenantRecord): boolean =>
  remediation?.space?.kept !== undefined;

/** Compacts all but the last `revisionsKept` revisions. Undefined if there are no more, or the repair has done so. */
export function compactOlderHistory({
  tenant,
  statuses,
  nospace,
}: History): Decision<RepairStep> | undefined {
  const revision = newestRevision(statuses) - revisionsKept;
  if (hasCompacted(tenant) || revision <= compactedRevision(statuses)) return undefined;
  return step({ kind: 'compact', revision, kept: revisionsKept, nospace });
}

/**
 * Compacts the whole history. While clients write, the changes that the change stream has yet to store are spared, so
 * this is repeated if NOSPACE follows. Undefined if there is no history, or the repair has done so.
 */
export function compactWholeHistory({
  tenant,
  statuses,
  nospace,
  now,
}: History): Decision<RepairStep> | undefined {
  const { remediation } = tenant;
  const progress = remediation?.space;
  if (progress?.kept === 0 && (progress.wasFull || !nospace)) return undefined;
  let revision = newestRevision(statuses);
  const stream = statuses.find(({ backup }) => backup !== undefined && backup.broken === undefined)?.backup;
  if (!nospace && remediation && stream && stream.shippedRevision < revision) {
    const sinceMs = Date.parse(runningSince(remediation));
    if (Date.parse(stream.upToDateAt) >= sinceMs) revision = stream.shippedRevision;
    else if (now.getTime() - sinceMs < streamWaitMs)
      return waitSoon('wait-for-stream', 'the history is compacted once the change stream has stored it', 2);
  }
  if (revision <= compactedRevision(statuses)) return undefined;
  return step({ kind: 'compact', revision, kept: 0, nospace });
}

const newestRevision = (statuses: readonly NannyStatus[]): number =>
  Math.max(0, ...statuses.map(({ self }) => self?.revision ?? 0));

/** The first revision of a cluster has no history before it. */
const compactedRevision = (statuses: readonly NannyStatus[]): number =>
  Math.max(1, ...statuses.map(({ compactRevision = 0 }) => compactRevision));
