// Prepares a restore from the full snapshot and the deltas that were chosen for it (the pin). A worker, which is a
// temporary task, combines them and uploads the result as one snapshot. This file orders that work and checks its result.

import { isFence } from '../../../../../contracts/api/migration/fence.ts';
import { inputsOf, type Pin } from '../../../../../contracts/api/restore/pin.ts';
import { withoutFullStop } from '../../../../../contracts/lib/full-stop.ts';
import type { WorkResult } from '../../../../../contracts/wire/work-order.ts';
import { waitSoon } from '../../../../engine/decide.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { PrepareStep, WorkerStep } from '../../../../engine/step-sets.ts';
import type { OrderWork } from '../../../../engine/steps/worker.ts';
import { dueShard } from '../../../../model/due-shard.ts';
import { preparedPrefix } from '../../../../model/prefixes.ts';
import type { Restore } from '../../../../model/record/restore-source.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { followWork, type WorkView } from '../../../1-cluster/worker/plan.ts';
import { leasesNotReissued, takesOverClients } from './leases.ts';

export type Preparation =
  | { readonly kind: 'decision'; readonly decision: Decision<WorkerStep> }
  | {
      readonly kind: 'done';
      readonly result: WorkResult & { readonly output: NonNullable<WorkResult['output']> };
    }
  | {
      readonly kind: 'failed';
      readonly problem: string;
      readonly damagedKey?: string;
      readonly unusable?: true;
    };

interface Preparing {
  readonly operationId: string;
  readonly pin: Pin;
  readonly zone: string;
  readonly reissueLeases: boolean;
  /** Transient failures are retried without limit. */
  readonly retryForever?: boolean;
}

export interface WantedWork {
  readonly operationId: string;
  readonly zone: string;
  readonly order: OrderWork['order'];
  /** A copy of a kept disk that the worker begins with. */
  readonly snapshotId?: string;
  /** Transient failures are retried without limit. */
  readonly retryForever?: boolean;
}

/** Has a worker produce a snapshot for this order. A worker with another order is stopped first. */
export function workTowards(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  { retryForever = false, ...wanted }: WantedWork,
): WorkView {
  const decide = (decision: Decision<WorkerStep>): WorkView => ({ kind: 'decision', decision });
  const { work } = tenant;
  if (work === undefined) {
    return decide(
      step({ kind: 'order-work', purpose: 'restore', ...wanted, outputPrefix: preparedPrefix(tenant) }),
    );
  }
  const same =
    work.operationId === wanted.operationId &&
    work.snapshotId === wanted.snapshotId &&
    work.order.deltas?.prefix === wanted.order.deltas?.prefix &&
    keyOf(work.order) === keyOf(wanted.order) &&
    work.order.users?.key === wanted.order.users?.key &&
    work.order.reissueLeases === wanted.order.reissueLeases;
  if (!same) {
    const reason = 'a different source has to be prepared';
    return decide(step({ kind: 'end-work', name: work.name, reason }));
  }
  return followWork(tenant, observation, now, { retryForever });
}

const keyOf = ({ source }: OrderWork['order']) => (source.kind === 'full' ? source.key : undefined);

/** Has a worker produce a snapshot from the pinned backup and its deltas. */
export function prepare(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  { operationId, pin, zone, reissueLeases, retryForever = false }: Preparing,
): Preparation {
  const { users } = pin;
  const order = {
    etcdVersion: tenant.spec.version,
    ...inputsOf(pin),
    ...(users && { users: { key: users.key, sha256: users.sha256, bytes: users.bytes } }),
    ...(pin.endLeases && { endLeases: pin.endLeases }),
    ...(reissueLeases && { reissueLeases }),
    ...(pin.bucket !== undefined && { sourceBucket: pin.bucket }),
  };
  const view = workTowards(tenant, observation, now, { operationId, zone, retryForever, order });
  if (view.kind === 'decision') return view;
  if (view.kind === 'failed') {
    const { code, problem, key } = view.failure;
    return {
      kind: 'failed',
      problem: `the backup could not be restored: ${withoutFullStop(problem)}`,
      ...(code === 'damaged' && { damagedKey: key ?? pin.key }),
      ...(code === 'unusable' && { unusable: true }),
    };
  }
  const { result } = view;
  const isIgnored = reissueLeases && result.reissuedLeases === undefined;
  const wrong = whyWrong(result, pin) ?? (isIgnored ? leasesNotReissued : undefined);
  if (wrong !== undefined || result.output === undefined) {
    return { kind: 'failed', problem: wrong ?? 'the worker published nothing' };
  }
  return { kind: 'done', result: { ...result, output: result.output } };
}

/** Why the result does not match the request. The old cluster is replaced only by a correct result. */
function whyWrong({ revision, endedLeases, usersFrom }: WorkResult, pin: Pin): string | undefined {
  const { until, endLeases } = pin;
  if (endLeases && endedLeases === undefined) {
    return "the worker has not ended the leases. Check that the members' image is of the current release";
  }
  if (usersFrom !== pin.users?.key) {
    return "the worker has not copied the newest users. Check that the members' image is of the current release";
  }
  if (until?.revision !== undefined && revision !== until.revision) {
    return `the worker reached revision ${revision}, not ${until.revision}`;
  }
  // Deltas shipped meanwhile only raise the revision. For a target time, only revisions known to precede it are
  // expected.
  return revision < pin.expectedRevision
    ? `the worker reached revision ${revision} only, not ${pin.expectedRevision}`
    : undefined;
}

/** The worker's snapshot has no alarms, so this is the last chance to notice one. A migration's fence shows no damage. */
export const hasCorruptAlarm = ({ corruptAlarms = [] }: WorkResult): boolean =>
  corruptAlarms.some((etcdId) => !isFence(etcdId));

const corruptSource =
  'the snapshot was taken under the alarm CORRUPT and may hold wrong values. Choose another one, or add --accept-suspect ("acceptSuspect": true)';

/** The checks become rarer as the wait goes on: each lists the bucket, and adds a step to the operation. */
function awaitBackups({ operationId, requestedAt, catchUp }: Restore, now: Date): Decision<PrepareStep> {
  const checkedMs = Date.parse(catchUp?.checkedAt ?? requestedAt);
  const pauseMs = Math.max(2_000, (checkedMs - Date.parse(requestedAt)) / 5);
  const leftSeconds = Math.ceil((checkedMs + pauseMs - now.getTime()) / 1_000);
  const missing = catchUp?.onlyUsers ? 'the newest users' : 'the writes up to the restore point';
  return leftSeconds > 0
    ? waitSoon('wait-for-backup', `the backups are fetching ${missing}`, leftSeconds)
    : step({ kind: 'pin-restore', operationId });
}

/** The next step towards the snapshot that a restore, in place or into a new tenant, starts from. */
export function prepareRestore(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  { operationId, pin, zones }: { operationId: string; pin: Pin; zones: readonly string[] },
): Decision<PrepareStep> {
  if (tenant.restore?.catchUp !== undefined) return awaitBackups(tenant.restore, now);
  // The shard is a hash of the tenant's name, which spreads the workers of different tenants over the zones.
  const zone = zones[dueShard(tenant.tenantId) % zones.length]!;
  const reissueLeases = takesOverClients(pin, tenant.tenantId);
  const preparation = prepare(tenant, observation, now, { operationId, pin, zone, reissueLeases });
  switch (preparation.kind) {
    case 'decision':
      return preparation.decision;
    case 'done': {
      const { result } = preparation;
      if (hasCorruptAlarm(result) && !tenant.restore?.acceptSuspect)
        return step({ kind: 'note-failed', operationId, reason: corruptSource });
      const [neededMiB, { quotaMiB }] = [Math.ceil(result.output.bytes / 2 ** 20), tenant.spec];
      if (neededMiB <= quotaMiB) return step({ kind: 'keep-prepared', operationId, result });
      const reason = `the restored database has ${neededMiB} MiB and does not fit the quota of ${quotaMiB} MiB. Raise the quota of "${pin.from}" and restore again`;
      return step({ kind: 'note-failed', operationId, reason });
    }
    case 'failed':
      return step({
        kind: 'note-failed',
        operationId,
        reason: preparation.problem,
        ...(preparation.damagedKey !== undefined && { damagedKey: preparation.damagedKey }),
      });
  }
}
