// Rule S5. A handover replaces a tenant's cluster, for a recovery, a restore, a hibernation or a wake. Its stages are
// `prepare`, `seal` (the old members stop voting), `verify` (the source is chosen) and `start`, or else `undo`. If both
// clusters took writes, those to one of them would be lost. So the old members are first sealed, which can be undone,
// and then fenced, which cannot: they are sealed and told to stop, or have stopped.

import { isToldToStop } from '../engine/observe/observation.ts';
import type { StepKind } from '../engine/step.ts';
import type { OrderWork } from '../engine/steps/worker.ts';
import { hangs } from '../features/1-cluster/quorum/health-problem.ts';
import { whyRecordIsOutdated } from '../features/3-maintenance/membership/outdated-record.ts';
import { isFenced } from '../features/4-lifecycle/handover/seals.ts';
import { handoverCauseOf } from '../model/deletion.ts';
import { hasNeverRun, membersOf, nextMembers } from '../model/members.ts';
import { preparedPrefix } from '../model/prefixes.ts';
import { type Handover, handoverOf } from '../model/record/handover.ts';
import type { Member } from '../model/record/member.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import { forgetsOnlyUnknownMembers } from './client-changes.ts';
import { whyLossIsUnconfirmed, whyNotAdvance } from './handover-stages.ts';
import type { Rule, SafetyContext } from './rule.ts';

/** The stages in which a step may be taken. */
const stagesOf: Partial<Record<StepKind, readonly Handover['stage']['name'][]>> = {
  'request-next': ['prepare', 'seal', 'verify'],
  seal: ['seal', 'verify'],
  'save-member': ['prepare', 'seal', 'verify'],
  'copy-disks': ['seal', 'verify'],
  reseed: ['seal', 'verify'],
  'adopt-seed': ['start'],
  'new-incarnation': ['start'],
  hibernate: ['start'],
  'end-handover': ['undo'],
  'end-recovery': ['undo'],
};

/** Steps that give up a cluster, or an attempt to form one. */
const replacing: readonly StepKind[] = [
  'abandon-incarnation',
  'seal',
  'reseed',
  'adopt-seed',
  'new-incarnation',
  'hibernate',
];

const tasksNotListed = 'the tasks of the tenant have not been listed';

/** A cluster is replaced only if it is lost or its owner requests it, and only when its successor is ready. */
export const replaceSafely: Rule = (context) => {
  const { step, tenant, observation } = context;
  const handover = handoverOf(tenant);
  const stages = stagesOf[step.kind];
  if (stages && !stages.some((name) => name === handover?.stage.name))
    return `no handover is in the stage ${stages.join(' or ')}`;
  // An outdated record may not know of a cluster that serves clients.
  const givesUpCluster =
    replacing.includes(step.kind) || (step.kind === 'stop-tasks' && handover?.isIrreversible);
  const outdated = givesUpCluster ? whyRecordIsOutdated(tenant, observation) : undefined;
  return outdated ?? whyNotTake(context, handover);
};

/** The conditions of each kind of step. Its stage has been checked. */
function whyNotTake(context: SafetyContext, handover: Handover | undefined): string | undefined {
  const { step, tenant } = context;
  switch (step.kind) {
    case 'begin-handover':
      return step.cause === 'recover' ? whyLossIsUnconfirmed(context) : whyNotRequested(tenant, step.cause);
    case 'advance-handover':
      return handover ? whyNotAdvance(context, handover, step) : 'no handover is in progress';
    case 'unseal':
      return step.seals.map(({ member, id }) => whySealStays(context, member, id)).find(Boolean);
    case 'request-next':
      return whyTooManyNextMembers(tenant, step.zones.length);
    case 'drop-member':
      return whyMemberMayHaveData(tenant, step.member);
    case 'restart-etcd':
      return whyNotRestart(context, step.member);
    // A member restarts as the only voter, to get rid of members that a client has added.
    case 'go-alone':
      return whyLossIsUnconfirmed(context) ?? forgetsOnlyUnknownMembers(context);
    // A surviving member builds a one-member cluster, the seed, from its own data.
    case 'reseed':
      return handover?.cause === 'recover'
        ? undefined
        : 'only a recovery continues in the task of an old member';
    case 'order-work':
      return whyNotOrdered(tenant, handover, step);
    case 'stop-tasks':
      return whyTaskStays(tenant, handover, step.taskArns);
    case 'adopt-seed':
      return whyNotStartFromSeed(context, handover);
    case 'new-incarnation':
      return whyNotStartFromSnapshot(context, handover, step.source.key);
    case 'hibernate':
      return handover?.cause === 'hibernate' ? whyNotFenced(context, []) : 'no hibernation was requested';
    default:
      return undefined;
  }
}

function whyNotRequested(tenant: TenantRecord, cause: Handover['cause']): string | undefined {
  const { operation, restore } = tenant;
  if (operation === undefined || handoverCauseOf(tenant) !== cause || operation.cancelled !== undefined)
    return `no operation has ordered this ${cause}`;
  const isPrepared = restore?.operationId === operation.operationId && restore.prepared !== undefined;
  return cause === 'restore' && !isPrepared ? 'the snapshot to restore is not in the bucket yet' : undefined;
}

/** @param sealId the ID of the handover that has sealed the member */
function whySealStays(
  { tenant, observation, now }: SafetyContext,
  name: string,
  sealId: string,
): string | undefined {
  const handover = handoverOf(tenant);
  const member = tenant.members[name];
  if (handover !== undefined && handover.stage.name !== 'undo') return 'a handover is in progress';
  if (member === undefined || isToldToStop(member, observation, now))
    return `the task of ${name} has been told to stop, so another cluster may exist`;
  const isOfUndoneHandover = sealId === handover?.id;
  if (isOfUndoneHandover) return undefined;
  // The record does not know this seal. If the record is outdated, the seal's handover may have started another cluster.
  return observation.allTasks ? whyRecordIsOutdated(tenant, observation) : tasksNotListed;
}

function whyTooManyNextMembers(tenant: TenantRecord, more: number): string | undefined {
  const wanted = nextMembers(tenant).length + more;
  return wanted > tenant.spec.members
    ? `the next incarnation would have ${wanted} members, but the spec says ${tenant.spec.members}`
    : undefined;
}

function whyMemberMayHaveData(tenant: TenantRecord, name: string): string | undefined {
  const member = tenant.members[name];
  return member && !hasNeverRun(tenant, member) ? `${name} may have started its etcd` : undefined;
}

/** An etcd that hangs casts no vote, so its restart cannot cost the quorum. */
function whyNotRestart({ tenant, observation, now }: SafetyContext, name: string): string | undefined {
  return hangs(tenant, name, observation, now) ? undefined : `the etcd of ${name} is not known to hang`;
}

/** A worker builds a snapshot only for a drill, for the handover, or for the restore that is in progress. */
function whyNotOrdered(
  { operation, restore }: TenantRecord,
  handover: Handover | undefined,
  { purpose, operationId }: OrderWork,
): string | undefined {
  const isForHandover = operationId === handover?.operationId;
  const isForRestore = operationId === restore?.operationId && operationId === operation?.operationId;
  const isOrdered = operationId !== undefined && (isForHandover || isForRestore);
  return purpose === 'drill' || isOrdered ? undefined : 'no restore or handover has ordered this';
}

/** When the new cluster starts from the seed, the survivor's task has the only copy of it. */
function whyTaskStays(
  tenant: TenantRecord,
  handover: Handover | undefined,
  taskArns: readonly string[],
): string | undefined {
  const startsFromSeed = handover?.stage.name === 'start' && handover.stage.source === undefined;
  const survivor = startsFromSeed ? tenant.members[handover.seed!.member] : undefined;
  if (survivor === undefined || !('taskArn' in survivor)) return undefined;
  const isStopped = taskArns.some((taskArn) => taskArn === survivor.taskArn);
  return isStopped ? `${survivor.name} holds the new cluster` : undefined;
}

function whyNotStartFromSeed(context: SafetyContext, handover: Handover | undefined): string | undefined {
  const survivor = handover?.seed && context.tenant.members[handover.seed.member];
  return survivor === undefined ? 'no survivor has built a new cluster' : whyNotFenced(context, [survivor]);
}

function whyNotStartFromSnapshot(
  context: SafetyContext,
  handover: Handover | undefined,
  key: string,
): string | undefined {
  const verified = handover?.stage.name === 'start' ? handover.stage.source : undefined;
  if (verified?.key !== key) return `${key} is not the source that was verified`;
  return context.observation.allTasks ? whyNotFenced(context, nextMembers(context.tenant)) : tasksNotListed;
}

/** @param staying the members of the new cluster */
function whyNotFenced(
  { tenant, observation, now }: SafetyContext,
  staying: readonly Member[],
): string | undefined {
  const unfenced = membersOf(tenant).filter(
    (member) => !staying.includes(member) && !isFenced(tenant, observation, now, member),
  );
  return unfenced.length > 0
    ? `${unfenced.map(({ name }) => name).join(', ')} is neither sealed and told to stop, nor confirmed as stopped`
    : undefined;
}

/** S7: nothing overwrites the snapshots of another incarnation or another tenant. */
export const ownKeysOnly: Rule = ({ step, tenant }) => {
  if (step.kind !== 'order-work') return undefined;
  const own = preparedPrefix(tenant);
  return step.outputPrefix === undefined || step.outputPrefix === own
    ? undefined
    : `a worker of ${tenant.tenantId} writes below ${own}, not ${step.outputPrefix}`;
};
