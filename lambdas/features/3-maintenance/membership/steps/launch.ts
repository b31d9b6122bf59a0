import { LaunchRefusedError, messageOf } from '../../../../../contracts/lib/errors.ts';
import { withBackoff } from '../../../../engine/backoff.ts';
import type { Ids } from '../../../../engine/ports/clock.ts';
import type { TaskRuntime } from '../../../../engine/ports/tasks.ts';
import type { Handlers } from '../../../../engine/step-handler.ts';
import type { Cell } from '../../../../model/cell.ts';
import { membersIn, nextMembers, wantedMembers, withMembers } from '../../../../model/members.ts';
import type { Made, Member } from '../../../../model/record/member.ts';
import {
  replaceRequestsOf,
  withFailedLaunch,
  withReplaceRequests,
} from '../../../../model/record/membership.ts';
import { startFailure } from '../../../../model/record/start-failure.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { withAdjustedSpec } from '../../../1-cluster/operations/adjustments.ts';
import { withFixed } from '../../../1-cluster/operations/deferred.ts';
import { versionForNewMember } from '../../../1-cluster/versions/version-rules.ts';
import { withMemberTasks } from '../member-tasks.ts';
import { madeFor } from '../plan/outdated.ts';

export interface LaunchDeps {
  readonly cell: Cell;
  readonly runtime: Pick<TaskRuntime, 'launch'>;
  readonly ids: Pick<Ids, 'memberName'>;
}

/** The reason for replacing the members after the step `grow`. */
export const tooSmall = 'it is smaller than the spec says';

/**
 * The steps that request and launch new members, for a first bootstrap or for a formed cluster. A request only adds a
 * member to the tenant's record, with its launch settings in `made`. A launch then starts its ECS task. Each handler
 * returns a `mutate`, which is applied to the newest version of the record and returns undefined to save nothing.
 */
export function launchHandlers(deps: LaunchDeps) {
  const { cell } = deps;
  return {
    async 'request-members'(step, { tenant: known, now }) {
      const requestedAt = now.toISOString();
      const version = step.version ?? versionForNewMember(known, step.insteadOf);
      const made = madeFor(known, cell.taskDefinitions, version);
      const members = step.zones.map(
        (zone): Member => ({ state: 'requested', name: deps.ids.memberName(), zone, requestedAt, made }),
      );
      return {
        event: 'decided',
        message: `Members requested: ${members.map((member) => `${member.name} in ${member.zone}`).join(', ')}.`,
        mutate: (tenant) => (canAdd(tenant, members.length) ? withMembers(tenant, members) : undefined),
      };
    },

    /**
     * Requests members for the next incarnation (generation) of the cluster, while the current one is being replaced.
     * `adopts` names new members of the current incarnation that the next one takes over.
     */
    async 'request-next'({ zones, adopts }, { tenant: known, now }) {
      const forIncarnation = known.incarnation.number + 1;
      const commonFields = {
        requestedAt: now.toISOString(),
        made: madeFor(known, cell.taskDefinitions),
        forIncarnation,
      };
      const members = zones.map(
        (zone): Member => ({ state: 'requested', name: deps.ids.memberName(), zone, ...commonFields }),
      );
      const who = [...adopts, ...members.map(({ name, zone }) => `${name} in ${zone}`)].join(', ');
      return {
        event: 'decided',
        message: `Requested tasks for a new incarnation, which start etcd only after the old cluster has stopped: ${who}.`,
        mutate: (tenant) => {
          const { incarnation } = tenant;
          if (incarnation.state !== 'formed' || incarnation.number + 1 !== forIncarnation) return undefined;
          const adopted = membersIn(tenant, 'requested', 'launching', 'joined')
            .filter(({ name }) => adopts.includes(name))
            .map((member): Member => ({ ...member, forIncarnation }));
          const wanted = nextMembers(tenant).length + members.length + adopted.length;
          // Since the step was planned, a member to adopt has changed its state, or others have been requested.
          const isOutdated = adopted.length < adopts.length || wanted > tenant.spec.members;
          return isOutdated ? undefined : withMembers(tenant, [...adopted, ...members]);
        },
      };
    },

    /** Raises the storage or the size in the spec, and requests the replacement of every voter. */
    async grow({ spec, reason }, { tenant: known }) {
      const what = spec.size === undefined ? `${spec.storageGiB} GiB of storage` : `the size ${spec.size}`;
      return {
        event: 'decided',
        message: `The tenant gets ${what}, because ${reason}.`,
        mutate: (tenant) => {
          const { generation, observedGeneration } = tenant;
          // The spec has changed since the step was planned.
          if (generation !== known.generation) return undefined;
          const requests = {
            ...Object.fromEntries(membersIn(tenant, 'voting').map(({ name }) => [name, tooSmall])),
            ...replaceRequestsOf(tenant),
          };
          // `withFixed` keeps an older request or a cancellation from setting the new value back.
          const grown = withFixed(withAdjustedSpec(tenant, spec, 'repair'), Object.keys(spec));
          return {
            ...withReplaceRequests(grown, requests),
            generation: generation + 1,
            // The work in progress brings the change to the members, so no further operation is needed for it.
            observedGeneration: observedGeneration + 1,
          };
        },
      };
    },

    async 'launch-members'(step, { tenant, now }) {
      const wanted = membersIn(tenant, 'requested').filter((member) => step.members.includes(member.name));
      const results = await Promise.allSettled(
        wanted.map(async (member) => {
          const planned = member.made ?? madeFor(tenant, cell.taskDefinitions);
          const { size, storageGiB, volume } = planned;
          const { taskArn, zone } = await deps.runtime.launch({
            cell,
            tenantId: tenant.tenantId,
            ownerId: tenant.id,
            memberName: member.name,
            zone: member.zone,
            refusals: member.refusals,
            size,
            storageGiB,
            volume,
            labels: tenant.spec.labels,
            // The disk outlives the task, because a recovery may need its last writes (safety rule S6).
            ...(volume === 'ebs' && { keepDisk: true }),
          });
          // Use the current image, even if the cell was redeployed after the member was requested.
          const made: Made = { ...planned, taskDefinition: cell.taskDefinitions[volume] };
          return { name: member.name, taskArn, zone, made };
        }),
      );
      const launched = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
      const failed = results.flatMap((result) => (result.status === 'rejected' ? [result.reason] : []));
      const failure = [...new Set(failed.map(messageOf))].join('; ');
      // ECS's client token includes the number of refusals. It rises only after a definite refusal, so that after a
      // lost answer the same token finds the task instead of starting a second one.
      const refused = wanted.flatMap(({ name, refusals = 0 }, index) => {
        const result = results[index];
        if (result?.status !== 'rejected') return [];
        return [{ name, ...(result.reason instanceof LaunchRefusedError && { refusals: refusals + 1 }) }];
      });
      const launchedAt = now.toISOString();
      // Members of the next incarnation are launched early to save time. Their first refusal causes no back-off, which
      // would delay the preparation of the data that they start from.
      const isFirstEarlyLaunch = wanted.every(
        (member) => nextMembers(tenant).includes(member) && !member.refusedSince,
      );
      const refusal = isFirstEarlyLaunch && failed.length > 0 ? ` Not yet: ${failure}.` : '';
      return {
        message: `Tasks launched: ${launched.map(({ name }) => name).join(', ') || 'none'}.${refusal}`,
        invalidates: 'tasks',
        ...(failed.length > 0 && !isFirstEarlyLaunch && { failure }),
        recordsWhatExists: true,
        mutate: (stored) => {
          const members = launched.flatMap(({ name, taskArn, zone, made }): Member[] => {
            const member = stored.members[name];
            if (member?.state !== 'requested') return [];
            const { refusedSince: _since, refusals: _refusals, ...known } = member;
            return [{ ...known, state: 'launching', taskArn, zone, launchedAt, made }];
          });
          const waiting = refused.flatMap((refusal): Member[] => {
            const member = stored.members[refusal.name];
            return member?.state === 'requested' ? [{ refusedSince: launchedAt, ...member, ...refusal }] : [];
          });
          const next = withMemberTasks(withMembers(stored, [...members, ...waiting]));
          if (refused[0] !== undefined && !isFirstEarlyLaunch) {
            return withBackoff(
              withFailedLaunch(next, startFailure('launch', refused[0].name, failure, now)),
              failure,
              now,
            );
          }
          return members.length + waiting.length > 0 ? next : undefined;
        },
      };
    },
  } satisfies Handlers;
}

/** Checked again on the newest record, because two concurrent functions must not both add a member. */
function canAdd(tenant: TenantRecord, more: number): boolean {
  // A new cluster gathers all its members at once, and their list is fixed when it boots.
  if (tenant.incarnation.state === 'booting') return false;
  if (tenant.incarnation.state === 'gathering') {
    return wantedMembers(tenant).length + more <= tenant.spec.members;
  }
  // A formed cluster takes one new member at a time, and may have one voter more than the spec says during a
  // replacement.
  const newMembers = membersIn(tenant, 'requested', 'launching', 'joined', 'learner').length;
  return newMembers === 0 && more === 1 && membersIn(tenant, 'voting').length <= tenant.spec.members;
}
