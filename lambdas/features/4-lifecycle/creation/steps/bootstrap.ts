// The steps that start a new cluster from several members at once: their launch, and the two outcomes, a formed cluster
// or an abandoned attempt. Each attempt is an *incarnation*, with its own number and cluster token.

import { revisionAfterBump } from '../../../../../contracts/etcd/revisions.ts';
import { controllerOf } from '../../../../engine/activity-of.ts';
import { withBackoff, withoutBackoff } from '../../../../engine/backoff.ts';
import type { Descriptors } from '../../../../engine/ports/buckets.ts';
import type { Ids } from '../../../../engine/ports/clock.ts';
import type { TenantStore } from '../../../../engine/ports/tenant-store.ts';
import type { Handlers } from '../../../../engine/step-handler.ts';
import { leaving, membersIn, membersOf, notListed, withMembers } from '../../../../model/members.ts';
import type { Member } from '../../../../model/record/member.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { withBadZone } from '../../../../model/record/zones.ts';
import { noteBeginning } from '../../../2-records/backup/steps/beginning.ts';
import { type LaunchDeps, launchHandlers } from '../../../3-maintenance/membership/steps/launch.ts';
import { withoutHandover } from '../../handover/changes.ts';
import { withFailedStart } from '../../handover/plan/failed-start.ts';
import { requireUnformed } from '../../handover/steps/claim-incarnation.ts';
import { asRecovered } from '../../handover/steps/incarnation.ts';

export type BootstrapDeps = LaunchDeps & {
  readonly descriptors: Pick<Descriptors, 'get'>;
  readonly ids: Pick<Ids, 'clusterToken'>;
  readonly store: Pick<TenantStore, 'putBackup'>;
};

/** @param claimNext reserves the number of the next attempt, and throws if the record is outdated */
export function bootstrapHandlers(
  deps: BootstrapDeps,
  claimNext = (tenant: TenantRecord) => requireUnformed(deps.descriptors, tenant),
) {
  const launching = launchHandlers(deps);
  return {
    ...launching,

    async 'launch-members'(step, context) {
      // A record that was restored to an earlier time may not know that this cluster has formed already.
      if (context.tenant.incarnation.state !== 'formed')
        await requireUnformed(deps.descriptors, context.tenant);
      return launching['launch-members'](step, context);
    },

    /** Records that the members have formed a quorum. They become voters, and the cluster's ID is fixed. */
    async 'latch-cluster'(step, { tenant: known, now }) {
      // A restored cluster's initial state is registered as a backup before the record says that the cluster serves.
      // Otherwise a recovery could find only the backups of the previous incarnation.
      await noteBeginning(deps, known, now);
      return {
        message: `Quorum formed: cluster ${step.clusterId}, incarnation ${step.incarnation}.`,
        // The new cluster's first backup and descriptor do not wait for the rest of a repair.
        wantsBackup: true,
        mutate: (tenant) => {
          const { incarnation } = tenant;
          if (incarnation.state !== 'booting' || incarnation.number !== step.incarnation) return undefined;
          const members = membersIn(tenant, 'joined').flatMap((member): Member[] => {
            const etcdId = step.etcdIds[member.name];
            return etcdId === undefined ? [] : [{ ...member, state: 'voting', etcdId, dns: notListed(now) }];
          });
          const { number, token, initialCluster, restore } = incarnation;
          // The revisions of a later cluster must continue above this one's, even if it is lost before any health check.
          const firstRevision = restore ? revisionAfterBump(restore.revision, restore.bumpRevision) : 0;
          const highestRevision = Math.max(tenant.highestRevision, firstRevision);
          const formed = {
            state: 'formed' as const,
            number,
            token,
            clusterId: step.clusterId,
            initialCluster,
            formedAt: now.toISOString(),
            ...(restore && { origin: { revision: restore.revision, firstRevision } }),
          };
          const rest = withoutHandover(withMembers(tenant, members));
          const latched = withoutBackoff({ ...rest, incarnation: formed, highestRevision });
          return controllerOf(tenant) === 'remediate' ? asRecovered(latched, now) : latched;
        },
      };
    },

    /** Gives up the attempt. All its members leave, and the next incarnation starts after a pause. */
    async 'abandon-incarnation'(step, { tenant: known, now }) {
      await claimNext(known);
      const token = deps.ids.clusterToken();
      return {
        event: 'decided',
        message: `Incarnation ${step.incarnation} was abandoned (${step.reason}); starting again with new members.`,
        mutate: (tenant) => {
          const { incarnation } = tenant;
          if (incarnation.state === 'formed' || incarnation.number !== step.incarnation) return undefined;
          const members = membersOf(tenant).map((member) => leaving(member, step.reason, now.toISOString()));
          const failed =
            step.startFailure === undefined ? tenant : withFailedStart(tenant, step.startFailure, now);
          return withBackoff(
            {
              ...withBadZone(withMembers(failed, members), step.badZone, now),
              incarnation: {
                state: 'gathering',
                number: step.incarnation + 1,
                token,
                ...(incarnation.restore && { restore: incarnation.restore }),
              },
            },
            step.reason,
            now,
          );
        },
      };
    },
  } satisfies Handlers;
}
