import { withBackoff, withoutBackoff } from '../../../../engine/backoff.ts';
import type { NameRegistry } from '../../../../engine/ports/dns.ts';
import type { TaskRuntime } from '../../../../engine/ports/tasks.ts';
import type { Handlers } from '../../../../engine/step-handler.ts';
import type { Cell } from '../../../../model/cell.ts';
import { hasNeverRun, membersOf, taskIdOf, withMembers } from '../../../../model/members.ts';
import { withoutDnsName } from '../../../../model/record/dns.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { withBadZone } from '../../../../model/record/zones.ts';
import { withDisposableDisks, withFormerMembers } from '../../../1-cluster/disks/changes.ts';
import { withDnsChangeNoted } from '../../../1-cluster/dns/dns-records.ts';
import { nameHandlers } from '../../../1-cluster/dns/steps/changes.ts';
import { tasksToStop } from '../plan/clear-leaving.ts';

export interface EndDeps {
  readonly cell: Cell;
  readonly runtime: TaskRuntime;
  readonly names: NameRegistry;
}

/**
 * Notes the disks that these members leave behind, for the cleanup. Those of members that never served are disposable.
 */
const withDisksOf = (tenant: TenantRecord, now: Date, names: readonly string[]): TenantRecord =>
  withDisposableDisks(withFormerMembers(tenant, now, names), now, names);

/**
 * The steps that remove tasks, members and DNS records. Each handler acts first, and returns a `mutate` that applies
 * the result to the newest version of the tenant's record, or returns undefined if there is nothing to save.
 */
export function endHandlers(deps: EndDeps) {
  const stop = (taskArns: readonly string[], reason: string) =>
    Promise.all(taskArns.map((taskArn) => deps.runtime.stop(deps.cell, taskArn, reason.slice(0, 200))));
  return {
    ...nameHandlers(deps),

    async 'stop-tasks'(step, { now }) {
      await stop(step.taskArns, step.reason);
      // ECS shows a stop late, so the step may be repeated. Sorting the ends of the task IDs keeps its message the
      // same.
      const tasks = step.taskArns.map((taskArn) => `…${taskIdOf(taskArn).slice(-6)}`).sort();
      const what = `${tasks.length === 1 ? 'task' : 'tasks'} ${tasks.join(', ')}`;
      return {
        message: `Stopping ${what}: ${step.reason}.`,
        invalidates: 'tasks',
        mutate: (tenant) => {
          const ordered = membersOf(tenant)
            .filter(
              (member) =>
                'taskArn' in member && step.taskArns.includes(member.taskArn!) && !member.stopOrderedAt,
            )
            .map((member) => ({ ...member, stopOrderedAt: now.toISOString() }));
          return ordered.length > 0 ? withMembers(tenant, ordered) : undefined;
        },
      };
    },

    async 'forget-members'(step, { observation, now }) {
      // If Cloud Map could not be read, each of these members may still have a DNS record. A pending DNS change is then
      // noted for each, so that its DNS record is removed later.
      const unchecked = observation.unread?.names === undefined ? [] : step.members;
      return {
        message: `Removed from the tenant record: ${step.members.join(', ')}.`,
        mutate: (tenant) => {
          const members = Object.fromEntries(
            Object.entries(tenant.members).filter(
              ([name, member]) => !(step.members.includes(name) && member.state === 'leaving'),
            ),
          );
          return Object.keys(members).length === Object.keys(tenant.members).length
            ? undefined
            : {
                ...unchecked.reduce(withDnsChangeNoted, withDisksOf(tenant, now, step.members)),
                members,
              };
        },
      };
    },

    /**
     * Gives up a member whose etcd has never run, so it need not be removed from a cluster. The next attempt avoids
     * `badZone`, and follows after a back-off if the member has `failed`.
     */
    async 'drop-member'({ member: name, reason, badZone, failed }, { tenant: known, observation, now }) {
      const member = known.members[name];
      await stop(member ? tasksToStop([member], observation, now) : [], reason);
      return {
        event: 'decided',
        message: `${name} was abandoned before its etcd started: ${reason}.`,
        invalidates: 'tasks',
        mutate: (tenant) => {
          const { [name]: dropped, ...members } = tenant.members;
          if (dropped === undefined || !hasNeverRun(tenant, dropped)) return undefined;
          const rest = withBadZone({ ...withDisksOf(tenant, now, [name]), members }, badZone, now);
          return failed ? withBackoff(rest, `${name}: ${reason}`, now) : withoutBackoff(rest);
        },
      };
    },

    async 'delete-name'(_step, { tenant }) {
      if (tenant.dns?.serviceId !== undefined) await deps.names.deleteService(tenant.dns.serviceId);
      return {
        message: 'Removed the DNS name.',
        mutate: (stored) => (stored.dns?.serviceId === undefined ? undefined : withoutDnsName(stored)),
      };
    },
  } satisfies Handlers;
}
