import { dispatch } from '../../../engine/dispatch.ts';
import { fencingTokenOf, targetOf } from '../../../engine/nanny-calls.ts';
import type { Handlers } from '../../../engine/step-handler.ts';
import { plural } from '../../../lib/amounts.ts';
import type { TenantRecord } from '../../../model/tenant.ts';
import type { Dispatcher, NannyClient, TenantStore } from '../../../ports/index.ts';
import { withAgreement } from '../../consistency/changes.ts';
import { disputeOf } from '../../consistency/state.ts';
import { isWithdrawn } from '../../consistency/verdict.ts';
import { withDisputed, withoutInconsistent, withSuspectMembers } from '../plan/suspect.ts';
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

/** Marks the backups of a member whose data differs from the majority's, before the member goes. */
export const suspectHandlers = ({ store, nannies, dispatcher }: SuspectDeps) =>
  ({
    async 'distrust-backups'({ member, problem }, { tenant, now }) {
      const { tenantId } = tenant;
      // If its nanny does not answer, the member ships until it is removed.
      await nannies
        .backup(targetOf(tenant, member)!, fencingTokenOf(tenant), { ship: false })
        .catch(() => undefined);
      const doubted = withSuspectMembers(tenant, await store.listBackups(tenantId), member, problem, now);
      for (const backup of doubted) await store.putBackup(backup);
      if (doubted.length > 0)
        await dispatch({ dispatcher }, tenant, now, { kind: 'wanted', controller: 'backup', seconds: 1 });
      const given = doubted.filter((backup) => backup.doubted).length;
      const changes = doubted.some(({ doubtedChanges }) => doubtedChanges)
        ? 'the deltas that it shipped'
        : '';
      const what = [given > 0 ? `${plural(given, 'full snapshot')} from it` : '', changes]
        .filter(Boolean)
        .join(' and ');
      return {
        message:
          what === ''
            ? `${problem}. No backup comes from ${member}.`
            : `${problem}. Marked as suspect: ${what}. Another member takes a new full snapshot.`,
        mutate: (stored) => withoutInconsistent(stored, member, doubted, now),
      };
    },

    async 'end-dispute'({ members }, { tenant, observation, now }) {
      const wasReal = !isWithdrawn(disputeOf(tenant)!, members);
      const wanted = wasReal &&
        (await keepSuspects(store, tenant)) && {
          reason: 'replacement' as const,
          since: now.toISOString(),
        };
      return {
        message: 'All members have the same data, and no etcd alarm is raised.',
        wantsBackup: true,
        mutate: (stored) =>
          withAgreement(
            wanted && !stored.backups?.wanted ? withBackups(stored, { wanted }) : stored,
            members,
            observation,
            now,
          ),
      };
    },
  }) satisfies Handlers;
