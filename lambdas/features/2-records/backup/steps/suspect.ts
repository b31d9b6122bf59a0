// The steps that mark backups as *suspect* because they come from a member whose data differs from that of the others.
// A restore prefers any other backup. While the *dispute* about whose data is right is open, the marks are derived from
// the record on every read. They have to be stored in the manifests before the record forgets the dispute.

import { plural } from '../../../../../contracts/api/amounts.ts';
import type { Backup } from '../../../../../contracts/api/backups/backup.ts';
import { dispatch } from '../../../../engine/dispatch.ts';
import { fencingTokenOf, targetOf } from '../../../../engine/nanny-calls.ts';
import type { Dispatcher } from '../../../../engine/ports/dispatcher.ts';
import type { NannyClient } from '../../../../engine/ports/nanny.ts';
import type { TenantStore } from '../../../../engine/ports/tenant-store.ts';
import type { Handlers } from '../../../../engine/step-handler.ts';
import { disputeOf } from '../../../../model/record/consistency.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { withAgreement } from '../../../1-cluster/consistency/changes.ts';
import { isWithdrawn } from '../../../1-cluster/consistency/verdict.ts';
import { manifestsMarkedSuspect, withDisputed, withSuspectMember } from '../plan/suspect.ts';
import { withBackups } from '../plan/turn.ts';

export interface SuspectDeps {
  readonly store: Pick<TenantStore, 'listBackups' | 'putBackup'>;
  readonly nannies: Pick<NannyClient, 'backup'>;
  readonly dispatcher: Pick<Dispatcher, 'enqueue'>;
}

/**
 * Stores the marks that follow from the open dispute. Call it before the record forgets the dispute or its members.
 * @returns whether there were any
 */
export async function keepSuspects(store: SuspectDeps['store'], tenant: TenantRecord): Promise<boolean> {
  const stored = disputeOf(tenant) ? await store.listBackups(tenant.tenantId) : [];
  const marked = withDisputed(tenant, stored).filter((backup, index) => backup !== stored[index]);
  for (const backup of marked) await store.putBackup(backup);
  return marked.length > 0;
}

export const suspectHandlers = ({ store, nannies, dispatcher }: SuspectDeps) =>
  ({
    /** Stops an inconsistent member's shipping and marks its backups, before the member is removed. */
    async 'distrust-backups'({ member, problem }, { tenant, now }) {
      const { tenantId } = tenant;
      // If its nanny does not answer, the member ships until it is removed.
      await nannies
        .backup(targetOf(tenant, member)!, fencingTokenOf(tenant), { ship: false })
        .catch(() => undefined);
      const marked = manifestsMarkedSuspect(tenant, await store.listBackups(tenantId), member, problem, now);
      for (const backup of marked) await store.putBackup(backup);
      if (marked.length > 0)
        await dispatch({ dispatcher }, tenant, now, { kind: 'wanted', controller: 'backup', seconds: 1 });
      return {
        message: `${problem}. ${describeMarked(marked, member)}`,
        mutate: (stored) => withSuspectMember(stored, member, marked, now),
      };
    },

    /** Records that the members agree again. Backups from the time of the dispute stay suspect, and are replaced. */
    async 'end-dispute'({ members }, { tenant, observation, now }) {
      // If the mismatch has not repeated, no member had wrong data, and so no backup has.
      const wasFalseAlarm = isWithdrawn(disputeOf(tenant)!, members);
      let hasSuspectBackups = false;
      if (!wasFalseAlarm) hasSuspectBackups = await keepSuspects(store, tenant);
      return {
        message: 'All members have the same data, and no etcd alarm is raised.',
        wantsBackup: true,
        mutate: (stored) => {
          const next = hasSuspectBackups ? withSnapshotRequested(stored, now) : stored;
          return withAgreement(next, members, observation, now);
        },
      };
    },
  }) satisfies Handlers;

/** Requests a full snapshot to replace suspect ones, unless one is requested already. */
function withSnapshotRequested(tenant: TenantRecord, now: Date): TenantRecord {
  if (tenant.backups?.wanted !== undefined) return tenant;
  return withBackups(tenant, { wanted: { reason: 'replacement', since: now.toISOString() } });
}

function describeMarked(marked: readonly Backup[], member: string): string {
  const snapshots = marked.filter(({ doubted }) => doubted).length;
  const parts: string[] = [];
  if (snapshots > 0) parts.push(`${plural(snapshots, 'full snapshot')} from it`);
  if (marked.some(({ doubtedChanges }) => doubtedChanges)) parts.push('the deltas that it shipped');
  if (parts.length === 0) return `No backup comes from ${member}.`;
  return `Marked as suspect: ${parts.join(' and ')}. Another member takes a new full snapshot.`;
}
