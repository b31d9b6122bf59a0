// The parts of repairs that belong to no other feature. repairs.ts says in which order they run.

import { membersAre } from '../../../../../contracts/api/amounts.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { RepairStep } from '../../../../engine/step-sets.ts';
import { dueShard } from '../../../../model/due-shard.ts';
import { membersIn } from '../../../../model/members.ts';
import { replaceRequestsOf } from '../../../../model/record/membership.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { isOutOfService } from '../../../1-cluster/quorum/avoided.ts';
import { diagnose } from '../../../1-cluster/slowness/diagnose.ts';
import { hasNospace } from '../../../1-cluster/space/observe.ts';
import { awaitsRemoval } from '../../../3-maintenance/membership/half-done.ts';
import type { MembershipContext } from '../../../3-maintenance/membership/plan/choose.ts';
import {
  beginSurge,
  chooseSuccessor,
  converge,
  zoneForNewMember,
} from '../../../3-maintenance/membership/plan/index.ts';
import { isShortOfSpace, spaceOf } from '../../../3-maintenance/repair/plan/space.ts';
import { isConsultingBackup } from '../../../3-maintenance/repair/plan/tie.ts';
import { isSpreadUneven, replacementZone, voterToMove } from '../../../3-maintenance/repair/plan/zones.ts';

import type { Cluster } from './cluster.ts';
import { unownedMs } from './findings.ts';

type Next = Decision<RepairStep> | undefined;

/** Outside a recovery, a repair needs its worker task only to decide which member has the right data (tie.ts). */
export function endUnneededWork({ tenant, view }: Cluster): Next {
  const { work, remediation } = tenant;
  if (work === undefined || work.operationId !== remediation!.operationId) return undefined;
  if (isConsultingBackup(tenant) && view.holds) return undefined;
  return step({ kind: 'end-work', name: work.name, reason: 'it is no longer needed' });
}

/** The survivor whose data (the seed) the record has adopted as the new cluster, and whose etcd has yet to be started. */
export const memberWithUnstartedSeed = (tenant: TenantRecord, { nannies }: Observation) =>
  membersIn(tenant, 'voting').find(({ name }) => {
    const nanny = nannies[name];
    if (!nanny?.reachable || nanny.status.etcd.state === 'data-lost') return false;
    return nanny.status.reseed?.incarnation === tenant.incarnation.number;
  });

export function startSeed({ tenant, observation }: Cluster): Next {
  const member = memberWithUnstartedSeed(tenant, observation);
  return member && step({ kind: 'start-seed', member: member.name });
}

/**
 * Removes a surplus voter, as at the end of a surge (a replacement in which the new member joins first). A scale-in is left
 * to its operation, unless it is half done, with an even number of voters.
 */
export function finishSurge({ tenant, observation, now, view }: Cluster, context: MembershipContext): Next {
  const hasUnexplainedSurplus = view.voters.length > tenant.spec.members && tenant.operation === undefined;
  // One of two voters is removed only after its DNS record, however long Cloud Map takes. A full database cannot wait
  // for that, so it is repaired first.
  const spaceGoesFirst = view.voters.length <= 2 && hasNospace(tenant, observation);
  const isRemovalDue = awaitsRemoval(tenant) && !spaceGoesFirst;
  return hasUnexplainedSurplus || isRemovalDue ? converge(tenant, observation, now, context) : undefined;
}

/**
 * Space is usually reclaimed before members are replaced on request. If that frees too little, however, it ends the whole
 * repair. A member whose task is being retired or whose zone is closed would then stay, so it is replaced first, unless
 * reclaiming has begun or writes have stopped.
 */
export const mustMoveFirst = ({ tenant, observation }: Cluster): boolean =>
  tenant.remediation?.space === undefined &&
  !hasNospace(tenant, observation) &&
  membersIn(tenant, 'voting').some(
    ({ name, zone, retirement }) =>
      name in replaceRequestsOf(tenant) && (retirement !== undefined || zone === tenant.zones?.closed?.zone),
  );

/**
 * Replaces a voter that is marked for replacement, for example because it is slow or AWS will retire its task. One that is
 * out of service goes first. Leadership moves away at once, and then a surge follows.
 */
export function replaceOnRequest({ tenant, observation, now, view, zones }: Cluster): Next {
  const requests = replaceRequestsOf(tenant);
  const rank = (name: string): number => (isOutOfService(tenant, name) ? 0 : 1);
  for (const name of Object.keys(requests).sort((a, b) => rank(a) - rank(b))) {
    const member = tenant.members[name];
    if (member?.state !== 'voting') continue;
    if (tenant.spec.members > 1 && view.leader?.name === name) {
      const to = chooseSuccessor(tenant, observation, view, name);
      // A successor that is to be replaced too would transfer leadership straight back.
      if (to && !(to.name in requests)) return step({ kind: 'move-leadership', from: name, to: to.name });
    }
    // A scale-in removes its surplus voters first, and then replaces this member if it is still there.
    if (tenant.operation !== undefined && view.voters.length > tenant.spec.members) continue;
    const zone = replacementZone(tenant, member, now, zones);
    return beginSurge(tenant, observation, now, view, member, { zone });
  }
  return undefined;
}

/** Stops tasks of the tenant that have belonged to no member for `unownedMs`. */
export function stopUnowned({ tenant, observation, now }: Cluster): Next {
  const taskArns = Object.entries(tenant.membership?.unownedTasks ?? {})
    .filter(([, since]) => now.getTime() - Date.parse(since) >= unownedMs)
    .flatMap(([taskArn]) => observation.tasks[taskArn] ?? [])
    .filter((task) => task.lastStatus !== 'STOPPED' && task.desiredStatus !== 'STOPPED')
    .map((task) => task.taskArn);
  return taskArns.length > 0
    ? step({ kind: 'stop-tasks', taskArns: taskArns.sort(), reason: 'no member owns this task' })
    : undefined;
}

/**
 * After a zone outage: if a task can run in the zone again, a member of the fullest zone is replaced there by surge.
 */
export function rebalance({ tenant, observation, now, view, zones }: Cluster): Next {
  // During a surge of an operation, two members may be in one zone for a moment.
  const surging = tenant.operation !== undefined && view.voters.length > tenant.spec.members;
  if (surging || tenant.zones?.closed !== undefined || !isSpreadUneven(tenant, zones)) return undefined;
  const zone = zoneForNewMember(tenant, zones, dueShard(tenant.tenantId) % zones.length);
  const old = voterToMove(tenant, view, zones, zone);
  if (old === undefined) return undefined;
  if (tenant.remediation?.zoneOut?.zone === zone) {
    const message = `The members stay unevenly spread over the zones: no member can be started in ${zone}. The sweep tries again every few minutes.`;
    return step({ kind: 'end-remediation', message, tried: 'rebalance' });
  }
  return beginSurge(tenant, observation, now, view, old, { zone });
}

export function endRepair({ tenant, observation, view }: Cluster): Decision<RepairStep> {
  const { remediation } = tenant;
  const space = spaceOf(tenant, observation);
  const members = `${membersAre(view.healthy.length, view.voters.length)} healthy`;
  const full = isShortOfSpace(space) ? ' The database is nearly full.' : '';
  const slow = diagnose(tenant, observation);
  const out = tenant.slowness?.out;
  const remaining = slow?.isCurrent ? slow.description : out && `${out.member} is still out of service`;
  const outcome = remaining ? `The repair has ended, but ${remaining}` : `Healthy again: ${members}`;
  const message = `${outcome}.${full} Cause: ${remediation!.reason}`;
  return step({ kind: 'end-remediation', message: message.slice(0, 900) });
}
