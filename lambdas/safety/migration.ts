// Rule S3 for migrations, in which a new tenant takes over the data of a source cluster. The two must never both take
// writes. The source is stopped by a fence: the etcd alarm CORRUPT, raised for a member ID that marks it as ours. If the
// source is itself a tenant, that tenant has moved, and its record's `departure` says how far.

import { describeDeparture } from '../../contracts/api/migration/departure.ts';
import { isFence } from '../../contracts/api/migration/fence.ts';
import type { Observation } from '../engine/observe/observation.ts';
import type { Step, StepKind } from '../engine/step.ts';
import { isAttemptOpen, isCommitted } from '../model/record/migration.ts';
import type { TenantRecord } from '../model/record/tenant.ts';
import type { Rule } from './rule.ts';

/** For the new tenant. Its first cluster starts only from a copy of the source, and serves only after the cutover. */
export const migratedOnce: Rule = ({ step, tenant }) => {
  if (step.kind === 'discard-members') return whyNotDiscard(tenant);
  const awaitsFirstCluster =
    tenant.migration !== undefined &&
    tenant.status.phase === 'creating' &&
    tenant.incarnation.state !== 'formed';
  return awaitsFirstCluster ? whyNotStart(step, tenant) : undefined;
};

/** Only the cluster of a rehearsal, or of an attempt that has failed, is discarded. Any other may have served. */
function whyNotDiscard(tenant: TenantRecord): string | undefined {
  const { migration, incarnation } = tenant;
  if (migration === undefined || incarnation.state === 'formed')
    return `incarnation ${incarnation.number} may hold data`;
  const maySucceed = isAttemptOpen(migration.attempt);
  return isCommitted(tenant) || maySucceed ? 'the copy is still needed' : undefined;
}

function whyNotStart(step: Step, tenant: TenantRecord): string | undefined {
  const { migration, incarnation } = tenant;
  switch (step.kind) {
    // Tells a member to start etcd as the founder of a new cluster.
    case 'boot-new':
      return 'restore' in incarnation && incarnation.restore !== undefined
        ? undefined
        : 'the source has not been copied';
    // Records the cluster's ID, after which it gets its DNS records and serves clients.
    case 'latch-cluster':
      if (migration?.attempt?.verified?.incarnation !== incarnation.number)
        return 'the copy has not been verified';
      return isCommitted(tenant)
        ? undefined
        : 'the cutover has not been committed, so the source may take writes';
    default:
      return undefined;
  }
}

/** The steps that cannot make a cluster accept writes. */
const afterMove: readonly StepKind[] = [
  'record-rest',
  'remove-disks',
  'deregister-names',
  'stop-tasks',
  'end-move',
];

/** For the tenant that was the source. It stays fenced until its move is rolled back. */
export const staysFenced: Rule = ({ step, tenant, observation }) => {
  if (tenant.status.phase === 'moved' && !afterMove.includes(step.kind))
    return `the tenant ${describeDeparture(tenant.departure!)}`;
  if (step.kind === 'end-move') return whyTasksMayRun(observation);
  return step.kind === 'disarm' ? whyNotDisarm(tenant, observation) : undefined;
};

function whyTasksMayRun({ allTasks, tasks }: Observation): string | undefined {
  const areAllStopped = allTasks && Object.values(tasks).every((task) => task.lastStatus === 'STOPPED');
  return areAllStopped ? undefined : 'not all tasks of the tenant are confirmed STOPPED';
}

/** The step disarms all alarms, so it would lift a fence too. */
function whyNotDisarm({ departure }: TenantRecord, { nannies }: Observation): string | undefined {
  const fenceOfRolledBackMove = departure?.state === 'released' ? departure.fence : undefined;
  const fence = Object.values(nannies)
    .flatMap((nanny) => (nanny.reachable ? nanny.status.alarms : []))
    .find(({ alarm, etcdId }) => alarm === 'CORRUPT' && isFence(etcdId) && etcdId !== fenceOfRolledBackMove);
  return (
    fence &&
    `the alarm for ${fence.etcdId} is the fence of a migration, so another cluster may have taken over. If none has, run "etcdctl alarm disarm"`
  );
}
