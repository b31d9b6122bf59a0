import { waitForRecord, waitLong, waitSoon } from '../../../engine/decide.ts';
import { isServing, statusOf } from '../../../engine/observe/nanny-status.ts';
import type { Observation } from '../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../engine/step.ts';
import type { CreateStep } from '../../../engine/step-sets.ts';
import { waitForTaskList } from '../../../engine/waits.ts';
import { membersIn, wantedMembers } from '../../../model/members.ts';
import { type Attempt, isAttemptOpen, isCommitted, waitingHours } from '../../../model/record/migration.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { blockIfOutdated } from '../../3-maintenance/membership/plan/record-waits.ts';

/** The interval of checks while only the user can go on. A request or a stopped task causes an earlier check. */
const idleSeconds = 300;

/**
 * Plans the creation of a tenant that takes over the data of a running etcd (the source), until its cluster has formed.
 * Each copy of the source is an attempt: either a rehearsal, whose copy is verified and discarded, or the cutover.
 *
 * The cluster starts like any other, so this plan mostly passes on the ordinary decision. But the members wait for a copy,
 * and the step `latch-cluster`, which records the cluster's ID and makes it the tenant's, is held back until the copy is
 * verified and the user has committed the cutover. Until then nothing leads clients to the cluster, so it can be discarded.
 *
 * @param starting what an ordinary start of a cluster would do next
 */
export function planMigration(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  starting: Decision<CreateStep>,
): Decision<CreateStep> {
  const { attempt } = tenant.migration!;
  const failure = attempt && isAttemptOpen(attempt) && whyFailed(attempt, starting, now);
  if (failure) return step({ kind: 'fail-attempt', attempt: attempt.number, problem: failure });

  const reason = whyDiscarded(tenant, now);
  if (reason !== undefined) {
    const discard = step({ kind: 'discard-members', incarnation: tenant.incarnation.number, reason });
    return observation.allTasks
      ? (blockIfOutdated(tenant, observation) ?? discard)
      : waitForTaskList(observation);
  }
  if (hasWaitedTooLong(tenant, now)) {
    const text = `no member runs. To launch them again: nanny migrate prepare ${tenant.tenantId}`;
    return waitLong('wait-for-cutover', text, idleSeconds);
  }
  if (starting.kind === 'step' && starting.step.kind === 'latch-cluster')
    return beforeLatch(tenant, observation, attempt!) ?? starting;
  if (starting.kind !== 'wait' || !areMembersWaiting(tenant)) return starting;
  return isAttemptOpen(attempt)
    ? waitForRecord('wait-for-copy', 'the source is being copied', 5)
    : waitLong('wait-for-cutover', `the members wait for: nanny migrate ${tenant.tenantId}`, idleSeconds);
}

/** Whether all members have joined and can start from a copy at once. */
export const areMembersWaiting = (tenant: TenantRecord): boolean =>
  tenant.incarnation.state === 'gathering' &&
  tenant.incarnation.restore === undefined &&
  tenant.pki !== undefined &&
  Object.keys(tenant.members).length === tenant.spec.members &&
  membersIn(tenant, 'joined').length === tenant.spec.members;

/** Why the present members have to go. Before they are stopped, all tasks of the tenant must be listed. */
export function whyDiscarded(tenant: TenantRecord, now: Date): string | undefined {
  const { incarnation, migration } = tenant;
  const attempt = migration?.attempt;
  if (
    migration === undefined ||
    incarnation.state === 'formed' ||
    isAttemptOpen(attempt) ||
    isCommitted(tenant)
  )
    return undefined;
  // `restore` is the copy that the members were given. Its attempt is over, and the next one needs empty members.
  if (incarnation.restore !== undefined)
    return `the ${attempt!.kind} has ${attempt!.state === 'failed' ? 'failed' : 'ended'}`;
  return hasWaitedTooLong(tenant, now) && wantedMembers(tenant).length > 0
    ? `no rehearsal or cutover has begun for ${waitingHours} hours`
    : undefined;
}

const hasWaitedTooLong = (tenant: TenantRecord, now: Date): boolean =>
  !isCommitted(tenant) && now >= new Date(tenant.migration!.membersUntil);

/**
 * Has the copy verified on all members, and then waits for the commit. If the members are lost after the commit, those
 * that replace them are verified too, but a quorum of them is enough.
 * @returns undefined when the cluster may be latched
 */
function beforeLatch(
  tenant: TenantRecord,
  observation: Observation,
  attempt: Attempt,
): Decision<CreateStep> | undefined {
  const { number: incarnation } = tenant.incarnation;
  if (attempt.verified?.incarnation === incarnation) {
    return isCommitted(tenant)
      ? undefined
      : waitForRecord('wait-for-commit', 'the source is being checked for changes', 2);
  }
  const joined = membersIn(tenant, 'joined').map(({ name }) => name);
  const members = joined.filter((name) => isServing(statusOf(name, tenant, observation)));
  if (members.length === joined.length || isCommitted(tenant))
    return step({ kind: 'verify-copy', attempt: attempt.number, incarnation, members });
  const late = joined.filter((name) => !members.includes(name));
  return waitSoon('wait-for-members', `the copy cannot be verified without ${late.join(', ')}`);
}

/**
 * Why an open attempt has failed: its time is up, or the ordinary plan gives up its members. New members would take
 * minutes to launch, so the attempt does not wait for them.
 */
function whyFailed({ startedAt, deadline }: Attempt, starting: Decision, now: Date): string | undefined {
  if (now >= new Date(deadline))
    return `it did not end within ${Math.round((Date.parse(deadline) - Date.parse(startedAt)) / 1_000)} s`;
  return starting.kind === 'step' && starting.step.kind === 'abandon-incarnation'
    ? starting.step.reason
    : undefined;
}
