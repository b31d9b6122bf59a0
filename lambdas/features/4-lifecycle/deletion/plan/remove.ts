import { detailsOf, hasActivity } from '../../../../engine/activity-of.ts';
import { backoffWait } from '../../../../engine/backoff.ts';
import { waitLong } from '../../../../engine/decide.ts';
import { type Observation, taskState } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { DeleteStep } from '../../../../engine/step-sets.ts';
import { waitForSources } from '../../../../engine/waits.ts';
import { expectsNoCluster } from '../../../../model/deletion.ts';
import { membersIn, membersOf } from '../../../../model/members.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { removeAllRecords } from '../../../1-cluster/dns/plan/records.ts';
import { workTask } from '../../../1-cluster/worker/plan.ts';
import { whyRecordIsOutdated } from '../../../3-maintenance/membership/outdated-record.ts';
import { ownsDisk, whyNameIsTaken } from '../../../3-maintenance/membership/ownership.ts';

/**
 * The second stage of a deletion removes, in this order: the DNS records, so that clients leave; every task of the
 * tenant, including unrecorded ones; the disks; and finally the record, once ECS has confirmed that no task is running.
 */
export function planDelete(tenant: TenantRecord, observation: Observation, now: Date): Decision<DeleteStep> {
  const nameConflict = whyNameIsTaken(tenant, observation);
  if (nameConflict !== undefined) {
    const reason = `Nothing is deleted, because ${nameConflict}. This record may be older than the tenant that has the name now. Run "nanny rebuild ${tenant.tenantId}", and see "Conflicts" in docs/guides/rebuild.md`;
    return { kind: 'blocked', reason, recheckSeconds: 30 };
  }
  const outdated = expectsNoCluster(tenant) ? blockIfServing(tenant, observation) : undefined;
  if (outdated !== undefined) return outdated;
  const waiting = backoffWait(tenant, now);
  if (waiting !== undefined) return waiting;
  // A tenant that has moved elsewhere only stops its members. It keeps its record, its backups and, for some days, its
  // disks.
  if (hasActivity(tenant, 'vacating'))
    return stopEverything(tenant, observation, now, 'the tenant has moved') ?? step({ kind: 'end-move' });
  const stopping = stopEverything(tenant, observation, now, 'the tenant is being deleted');
  if (stopping !== undefined) return stopping;
  const disks = removeDisks(tenant, observation, now);
  if (disks) return disks;
  // The descriptor, the record's copy in S3, shows whether a later tenant has this name. The last steps wait until it is
  // read.
  const descriptorProblem = observation.unread?.descriptor;
  if (descriptorProblem !== undefined) return waitLong('wait-for-aws', descriptorProblem, 5);
  if (tenant.dns?.serviceId !== undefined) return step({ kind: 'delete-name' });
  return step({ kind: 'remove-record' });
}

/** A record that was restored to an earlier time may describe no cluster although one has taken writes since. */
function blockIfServing(tenant: TenantRecord, observation: Observation): Decision<never> | undefined {
  const why = whyRecordIsOutdated(tenant, observation);
  if (why === undefined) return undefined;
  const reason = `Nothing is deleted, because ${why}. The record may be older than the cluster, whose writes are in no final backup. To delete it all the same: nanny delete ${tenant.tenantId} --yes --no-final-backup`;
  return { kind: 'blocked', reason, recheckSeconds: 30 };
}

/** Removes the DNS records and the tasks. Undefined once ECS has confirmed that none runs. */
function stopEverything(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  reason: string,
): Decision<DeleteStep> | undefined {
  const unread = waitForSources(observation);
  if (unread !== undefined) return unread;
  const records = removeAllRecords(tenant, observation);
  if (records !== undefined) return records;
  // A recorded task whose state is unknown may still run, so it is stopped too.
  const unseen = membersOf(tenant).flatMap((member) =>
    taskState(member, observation, now) === 'unknown' && 'taskArn' in member ? [member.taskArn!] : [],
  );
  const { work } = tenant;
  if (work !== undefined && workTask(work, observation, now) === 'unknown') unseen.push(work.taskArn!);
  const alive = Object.values(observation.tasks).filter((task) => task.lastStatus !== 'STOPPED');
  const toStop = [
    ...alive.filter((task) => task.desiredStatus !== 'STOPPED').map((task) => task.taskArn),
    ...unseen,
  ];
  if (toStop.length > 0) {
    return step({ kind: 'stop-tasks', taskArns: toStop.sort(), reason });
  }
  if (alive.length > 0) {
    return {
      kind: 'wait',
      name: 'wait-for-stop',
      reason: `${alive.length} tasks are stopping`,
      recheckSeconds: 5,
      soon: true,
    };
  }
  // A launch whose answer was not saved may still surface: give ECS's list a moment to show it.
  const launches = membersIn(tenant, 'requested').map((member) => Date.parse(member.requestedAt));
  if (work !== undefined && work.taskArn === undefined) launches.push(Date.parse(work.requestedAt));
  const settled = Math.max(0, ...launches) + launchSettleMs;
  if (settled > now.getTime()) {
    return {
      kind: 'wait',
      name: 'wait-for-launches',
      reason: 'a launch may be in progress',
      recheckSeconds: Math.ceil((settled - now.getTime()) / 1000),
      soon: true,
    };
  }
  return undefined;
}

/** Disks that are left when the record is gone are removed by the sweep, which finds the tombstone. */
function removeDisks(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
): Decision<DeleteStep> | undefined {
  const disks = (observation.disks ?? []).filter((disk) => ownsDisk(tenant, disk));
  const free = disks.filter(({ state }) => state !== 'attached').map(({ volumeId }) => volumeId);
  if (free.length > 0) return step({ kind: 'remove-disks', volumeIds: free });
  const deletion = detailsOf(tenant, 'deleting');
  const since = deletion ? Date.parse(deletion.since) : now.getTime();
  if (disks.length === 0 || now.getTime() - since > detachMs) return undefined;
  return {
    kind: 'wait',
    name: 'wait-for-disks',
    reason: `${disks.length} disks are being detached from their tasks`,
    recheckSeconds: 5,
    soon: true,
  };
}

/** If a disk is still attached after this time, though no task is left, then the sweep removes it. */
const detachMs = 15 * 60_000;

/**
 * ListTasks is eventually consistent: a new task may show some seconds late. `join` tells still later ones to leave.
 */
const launchSettleMs = 10_000;
