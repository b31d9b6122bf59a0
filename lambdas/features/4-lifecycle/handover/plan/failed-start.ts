// Decides what follows when the etcd of a new cluster cannot start from the handover's source. One failure may be chance,
// so the same source is tried again. After two failures of the same kind in a row, the source is set aside and the
// handover returns to the stage `verify` to choose another one.

import { exponentialMs } from '../../../../../contracts/lib/exponential.ts';
import {
  type Handover,
  handoverOf,
  requiredRevisionOf,
  withSaved,
  withSetAside,
} from '../../../../model/record/handover.ts';
import type { RestoreSource } from '../../../../model/record/restore-source.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import type { StartFailureCause } from '../../../3-maintenance/membership/start-failure-kind.ts';

export function withFailedStart(tenant: TenantRecord, failure: StartFailureCause, now: Date): TenantRecord {
  const handover = handoverOf(tenant);
  if (handover?.stage.name !== 'start' || handover.stage.source === undefined) return tenant;
  const { source, failure: previousKind } = handover.stage;
  if (previousKind !== failure.kind)
    return { ...tenant, handover: { ...handover, stage: { ...handover.stage, failure: failure.kind } } };
  return withFailedSource(tenant, source, failure.problem, now);
}

/** For a source that was chosen, and that etcd cannot use. */
export function withFailedSource(
  tenant: TenantRecord,
  source: RestoreSource,
  problem: string,
  now: Date,
): TenantRecord {
  const handover = handoverOf(tenant)!;
  // The listing describes the old members, which may be gone by now, so the backups and disks are listed again.
  const { listing: _outdated, ...rest } = withSourceSetAside(tenant, handover, source, problem, now);
  const stage = { name: 'verify' as const, since: now.toISOString() };
  // The first source was verified, so any other one has to reach its revision, or else an operator is asked.
  const bound = requiredRevisionOf(handover) ?? source.revision;
  return { ...tenant, handover: { ...rest, stage, bound } };
}

const firstBackupPauseMs = 5 * 60_000;

/**
 * Sets the failed snapshot aside until the spec changes. If it was made from a backup, the backup may still be intact, so
 * a worker makes a second snapshot of it at once. If that fails too, the backup itself is set aside: for 5 minutes after
 * the second snapshot, for 10 after the third, and so on. The same holds for a member that can still upload snapshots.
 */
function withSourceSetAside(
  tenant: TenantRecord,
  handover: Handover,
  source: RestoreSource,
  problem: string,
  now: Date,
): Handover {
  // The first source of a restore or a wake may not be among the saved snapshots yet.
  const from = handover.cause === 'restore' ? tenant.restore!.pin.backupId : source.key;
  const failed = handover.saved?.find((each) => each.source.key === source.key) ?? { source, from };
  const { generation } = tenant;
  const changed = withSetAside(withSaved(handover, failed), { what: source.key, problem, generation });

  const snapshotsMade = (changed.saved ?? []).filter((each) => each.from === failed.from).length;
  if (snapshotsMade < 2) return changed;
  const pauseMs = exponentialMs(snapshotsMade - 2, { firstMs: firstBackupPauseMs });
  const until = new Date(now.getTime() + pauseMs).toISOString();
  const what = `${source.kind === 'survivor' ? 'snapshot' : 'backup'} ${failed.from}`;
  return withSetAside(changed, { what, problem, generation, until });
}
