import { plural } from '../../../../../contracts/api/amounts.ts';
import { hasActivity } from '../../../../engine/activity-of.ts';
import { withoutBackoff } from '../../../../engine/backoff.ts';
import { showsHealth, withPhaseOf } from '../../../../engine/phase.ts';
import type { Handlers } from '../../../../engine/step-handler.ts';
import { type Cell, zonesOf } from '../../../../model/cell.ts';
import { membersIn, withMembers } from '../../../../model/members.ts';
import type { Member } from '../../../../model/record/member.ts';
import { withoutReplaceRequests } from '../../../../model/record/membership.ts';
import { assessHealth, withHealth } from '../../../2-records/status/assess.ts';

/** The steps that begin and end an operation on a formed cluster. */
export function settleHandlers(deps: { readonly cell: Cell }) {
  const zones = zonesOf(deps.cell);
  return {
    /** Marks the operation as begun, so that it no longer waits for the maintenance window. */
    async 'begin-operation'(_step, { tenant: { operation }, now }) {
      return {
        event: 'decided',
        message: `The operation ${operation?.kind ?? ''} begins.`,
        mutate: (tenant) =>
          showsHealth(tenant)
            ? {
                ...withPhaseOf(tenant, 'changing', { since: now.toISOString() }),
                ...(tenant.operation && { operation: { ...tenant.operation, begun: true } }),
              }
            : undefined,
      };
    },

    /** Records that the cluster now matches the spec, together with its health. The operation is closed afterwards. */
    async publish(_step, { tenant, observation, now }) {
      const health = assessHealth(tenant, observation, now, {
        zones,
        taskDefinitions: deps.cell.taskDefinitions,
      });
      return {
        message: `The cluster matches its spec: ${plural(membersIn(tenant, 'voting').length, 'member')}, etcd ${tenant.spec.version}.`,
        // The backup function compares new members with the others.
        wantsBackup: true,
        mutate: (stored) => {
          if (
            hasActivity(stored, 'deleting') ||
            stored.operation?.operationId !== tenant.operation?.operationId
          )
            return undefined;
          const members = membersIn(stored, 'voting').map((member): Member => {
            const seen = health.members[member.name];
            return seen ? { ...member, seen } : member;
          });
          // A request to replace a member is fulfilled once that member has left the record.
          const rest = withoutReplaceRequests(stored, (name) => stored.members[name] === undefined);
          return withoutBackoff({
            ...withHealth(withMembers(rest, members), health, now),
            observedGeneration: Math.max(stored.observedGeneration, tenant.generation),
          });
        },
      };
    },
  } satisfies Handlers;
}
