import type { Log } from '../../../../../contracts/lib/log.ts';
import { withoutBackoff } from '../../../../engine/backoff.ts';
import { attempt, fencingTokenOf } from '../../../../engine/nanny-calls.ts';
import type { NannyClient } from '../../../../engine/ports/nanny.ts';
import type { TenantStore } from '../../../../engine/ports/tenant-store.ts';
import { type Handlers, notYet } from '../../../../engine/step-handler.ts';
import { type Cell, zonesOf } from '../../../../model/cell.ts';
import { membersIn, withMembers, withoutNext } from '../../../../model/members.ts';
import { asHealthy } from '../../../../model/record/health.ts';
import type { Member } from '../../../../model/record/member.ts';
import { withUnownedTasks } from '../../../../model/record/membership.ts';
import { withSpaceTried } from '../../../../model/record/space.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { withFailedZone, withoutBadZone, withRebalanceTried } from '../../../../model/record/zones.ts';
import { withAdjustedSpec } from '../../../1-cluster/operations/adjustments.ts';
import { withFixed } from '../../../1-cluster/operations/deferred.ts';
import {
  describeQuorumLoss,
  quorumLoss,
  withUnhealthySince,
} from '../../../1-cluster/quorum/health-problem.ts';
import { assessHealth, type Health, withHealth } from '../../../2-records/status/assess.ts';
import { quorumView } from '../../membership/plan/index.ts';
import { changingRepair, withoutRepair, withQuorumLost } from '../changes.ts';

export interface RemediateDeps {
  readonly cell: Cell;
  readonly store: Pick<TenantStore, 'noteUnhealthy'>;
  readonly log: Pick<Log, 'error'>;
  readonly nannies: Pick<NannyClient, 'drain'>;
}

/**
 * The steps that only repairs take. The record calls a repair a remediation. In each handler, `known` is the record on
 * which the step was planned, and `mutate` is applied to the record that is saved.
 */
export function repairHandlers(deps: RemediateDeps) {
  const { nannies } = deps;
  const zones = zonesOf(deps.cell);
  const { taskDefinitions } = deps.cell;
  return {
    async 'note-quorum'({ lost }, { tenant: known, observation, now }) {
      const loss = lost ? quorumLoss(known, observation, now) : undefined;
      const back = quorumView(known, observation, now).holds;
      return {
        message: lost
          ? `No quorum: ${loss ? describeQuorumLoss(loss) : 'a majority of the members is gone'}.`
          : back
            ? 'Quorum is back.'
            : 'It is no longer certain that a majority of the members is gone; the repair waits for quorum.',
        mutate: (tenant) => {
          const noted = withQuorumLost(tenant, lost ? now : undefined, loss?.idleAt);
          // The cluster continues, so the members that were launched for its successor are not needed.
          return !lost && back ? withoutNext(noted, now.toISOString()) : noted;
        },
      };
    },

    // Records since when these voters are unhealthy. Their time to come back counts from then.
    async 'note-sick'({ members: names }, { tenant: known, observation, now }) {
      const health = assessHealth(known, observation, now, { zones, taskDefinitions });
      return {
        message: `Unhealthy: ${names.map((name) => `${name} (${health.members[name]?.problem})`).join(', ')}.`,
        mutate: (tenant) => {
          const members = membersIn(tenant, 'voting').flatMap((member): Member[] => {
            const seen = health.members[member.name];
            return names.includes(member.name) && seen?.healthy === false
              ? [withUnhealthySince(member, seen, now)]
              : [];
          });
          return members.length > 0 ? withMembers(tenant, members) : undefined;
        },
      };
    },

    async 'note-zone'({ zone, since }) {
      return {
        message: `No member can be started in ${zone}.`,
        mutate: changingRepair((remediation) => ({ ...remediation, zoneOut: { zone, since } })),
      };
    },

    async 'restart-etcd'({ member: name }, { tenant, now }) {
      const member = tenant.members[name];
      if (member?.state !== 'voting' && member?.state !== 'learner') return notYet(`${name} is gone`);
      return attempt(async () => {
        // The nanny ends etcd, with SIGKILL if need be, and starts it again after the given time.
        await nannies.drain({ tenant, ip: member.ip }, fencingTokenOf(tenant), { seconds: 1 });
        return {
          message: `The etcd of ${name} did not answer and was restarted on the same disk.`,
          mutate: changingRepair((remediation) => ({
            ...remediation,
            restarted: { ...remediation.restarted, [name]: now.toISOString() },
          })),
        };
      });
    },

    async 'raise-quota'({ quotaMiB, reason }, { tenant: known, observation, now }) {
      const health = assessHealth(known, observation, now, { zones, taskDefinitions });
      const ends = known.operation === undefined && health.phase === 'available';
      // Takes the tenant off its cell's list of unhealthy tenants.
      if (ends) await deps.store.noteUnhealthy(known.cell, known.tenantId, undefined);
      return {
        event: 'decided',
        message: `Quota raised from ${known.spec.quotaMiB} to ${quotaMiB} MiB: ${reason}. The members get it one by one.`,
        mutate: (tenant) => {
          const { remediation } = tenant;
          if (tenant.spec.quotaMiB >= quotaMiB || remediation === undefined) return undefined;
          // `withFixed` keeps an older request or a cancellation from setting the quota back.
          const raised = {
            ...withSpaceTried(withFixed(withAdjustedSpec(tenant, { quotaMiB }, 'repair'), ['quotaMiB']), now),
            generation: tenant.generation + 1,
          };
          // The operation in progress applies the new quota after this repair has ended. Under NOSPACE the repair does.
          if (tenant.operation !== undefined) return raised;
          // The repair continues as a resize with the same operation id, so that users can follow it as one.
          // `begun`: like any repair, it does not wait for the maintenance window.
          const operation = {
            operationId: remediation.operationId,
            kind: 'resize' as const,
            begun: true as const,
            since: now.toISOString(),
          };
          return { ...afterRemediation(raised, health, now), operation };
        },
      };
    },

    // `tried` names a remedy that has not helped. Its time is recorded, so that the next attempt follows after a pause.
    async 'end-remediation'({ message, tried }, { tenant: known, observation, now }) {
      const health = assessHealth(known, observation, now, { zones, taskDefinitions });
      if (tried === 'space') deps.log.error(message, { page: true, tenantId: known.tenantId });
      const isHealthy = health.phase === 'available';
      if (isHealthy) await deps.store.noteUnhealthy(known.cell, known.tenantId, undefined);
      return {
        message,
        mutate: (tenant) => {
          if (tenant.remediation?.operationId !== known.remediation?.operationId) return undefined;
          const ended = withoutBackoff(afterRemediation(tenant, health, now));
          if (tried === 'space') return withSpaceTried(ended, now);
          return tried === 'rebalance' ? withRebalanceTried(ended, now) : ended;
        },
      };
    },
  } satisfies Handlers;
}

/** The record after a repair has done all that it can: without the repair's state, and with the health seen now. */
function afterRemediation(tenant: TenantRecord, health: Health, now: Date): TenantRecord {
  const rest = withoutRepair(withoutBadZone(withUnownedTasks(tenant, {})));
  const members = membersIn(tenant, 'voting').map((member): Member => {
    const seen = health.members[member.name];
    return seen === undefined ? member : withUnhealthySince(member, seen, now);
  });
  const ended = withHealth(withMembers(rest, members), health, now);
  const staysUnhealthy = health.phase !== 'available' && tenant.health?.unhealthySince !== undefined;
  return staysUnhealthy ? ended : asHealthy(withFailedZone(ended, undefined));
}
