// Decides where one tenant stands in a fleet patch (a rollout): whether it needs the patch, may get it now or has to
// wait. `withFleetPatch` then starts the patch in the tenant's record.

import { minorOf } from '../../../../contracts/etcd/versions.ts';
import { compareVersions } from '../../../../contracts/lib/version-order.ts';
import { hasActivity, isResting } from '../../../engine/activity-of.ts';
import { awaitsFirstCluster } from '../../../engine/phase.ts';
import { isBeingDeleted } from '../../../model/deletion.ts';
import { membersIn } from '../../../model/members.ts';
import { dueNow } from '../../../model/record/engine.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { withAdjustedSpec } from '../../1-cluster/operations/adjustments.ts';
import { deferredOf, withoutDeferred } from '../../1-cluster/operations/deferred.ts';
import { windowOpens } from '../../1-cluster/operations/window.ts';
import { type VersionGate, versionChange, versionOf } from '../../1-cluster/versions/version-rules.ts';
import type { Rollout } from './rollout.ts';

export type Standing =
  /** Runs the version and is healthy. An `untested` tenant is hibernated, and will run it when it wakes. */
  | { readonly is: 'patched'; readonly untested?: true }
  /** Its patch operation is in progress. */
  | { readonly is: 'patching' }
  /** Its patch may begin now. */
  | { readonly is: 'ready' }
  /** It needs the patch, but has to wait, for example for its maintenance window. */
  | { readonly is: 'held'; readonly reason: string }
  /** The rollout does not concern the tenant, for example because it runs another minor. */
  | { readonly is: 'other'; readonly reason: string }
  /** Runs the version, but is unhealthy. The rollout stops if it has patched this tenant. */
  | { readonly is: 'unhealthy'; readonly reason: string };

export type Wanted = Pick<Rollout, 'version' | 'taskDefinitions' | 'ignoreWindows'>;

const newer: Standing = { is: 'other', reason: 'it runs a newer release' };

/** Splits the ARN of an ECS task definition, which ends in `family:revision`. */
const revisionOf = (taskDefinition: string): [family: string, revision: number] => {
  const [, family = '', revision] = /^(.*):(\d+)$/.exec(taskDefinition) ?? [];
  return [family, Number(revision)];
};

/** Whether some member runs an older image than was deployed when the rollout began. Later deploys do not count. */
function hasOlderImage(tenant: TenantRecord, { taskDefinitions }: Wanted): boolean {
  const wanted = taskDefinitions?.[tenant.cell]?.[tenant.spec.volume];
  if (wanted === undefined) return false;
  const [family, newest] = revisionOf(wanted);
  return membersIn(tenant, 'voting').some(({ made }) => {
    if (made === undefined) return false;
    const [own, revision] = revisionOf(made.taskDefinition);
    return own === family && revision < newest;
  });
}

/** The tenant's state in the rollout of a version, according to its record. */
export function standingOf(
  tenant: TenantRecord | undefined,
  wanted: Wanted,
  gate: VersionGate,
  now: Date,
): Standing {
  const { version } = wanted;
  if (tenant === undefined) return { is: 'other', reason: 'it has been deleted' };
  const unconcerned = whyNotConcerned(tenant, version);
  if (unconcerned !== undefined) return { is: 'other', reason: unconcerned };
  if (isResting(tenant)) return standingAtRest(tenant, version);
  const ill = illness(tenant);
  if (tenant.spec.version === version) {
    if (ill !== undefined) return { is: 'unhealthy', reason: ill };
    if (tenant.operation?.kind === 'patch') return { is: 'patching' };
    if (!hasOlderImage(tenant, wanted)) return { is: 'patched' };
  }
  if (awaitsOwnPatch(tenant, wanted))
    return { is: 'held', reason: 'a patch is waiting for its maintenance window' };
  if (compareVersions(tenant.spec.version, version) > 0) return newer;
  const reason = whyNoPatch(tenant, version, gate) ?? ill ?? whyNotNow(tenant, wanted, now);
  return reason === undefined ? { is: 'ready' } : { is: 'held', reason };
}

function whyNotConcerned(tenant: TenantRecord, version: string): string | undefined {
  if (awaitsFirstCluster(tenant)) return 'it has no cluster yet';
  if (isBeingDeleted(tenant)) return 'it is being deleted';
  if (hasActivity(tenant, 'moved', 'vacating')) return 'it has moved';
  return minorOf(tenant.spec.version) === minorOf(version) ? undefined : 'it runs another minor version';
}

/**
 * Whether a patch that the tenant's owner has requested waits for the window. An urgent rollout starts that patch
 * instead of a second one, unless the owner has asked for more than the rollout brings, such as another minor version.
 */
function awaitsOwnPatch(tenant: TenantRecord, { version, ignoreWindows }: Wanted): boolean {
  const waiting = deferredOf(tenant, 'patch');
  if (waiting === undefined) return false;
  const { version: asked = version, ...others } = waiting.wanted ?? {};
  const isCovered = minorOf(asked) === minorOf(version) && compareVersions(asked, version) <= 0;
  return !(ignoreWindows && isCovered && !waiting.begun && Object.keys(others).length === 0);
}

/** A hibernated tenant has no members to replace. Its spec changes, so that it wakes with the version. */
function standingAtRest({ spec, paused }: TenantRecord, version: string): Standing {
  const order = compareVersions(spec.version, version);
  if (order > 0) return newer;
  if (order === 0) return { is: 'patched', untested: true };
  return paused === undefined ? { is: 'ready' } : { is: 'held', reason: 'its automation is paused' };
}

/** Why a patch cannot take the running members to the version. */
function whyNoPatch(tenant: TenantRecord, version: string, gate: VersionGate): string | undefined {
  const running = membersIn(tenant, 'voting').flatMap((member) => versionOf(member) ?? []);
  const change = versionChange(running, version, gate);
  if (change.kind === 'patch' || (change.kind === 'same' && tenant.spec.version === version))
    return undefined;
  return change.kind === 'refused' ? change.reason : 'its members do not run the version in its spec';
}

function whyNotNow(tenant: TenantRecord, { ignoreWindows }: Wanted, now: Date): string | undefined {
  if (tenant.paused !== undefined) return 'its automation is paused';
  if (tenant.operation !== undefined) return `a ${tenant.operation.kind} is in progress`;
  const opens = ignoreWindows ? undefined : windowOpens(tenant.spec.maintenanceWindow, now);
  return opens && `its maintenance window opens at ${opens.toISOString()}`;
}

/** Why the tenant is unhealthy, if it is. */
function illness({ status, remediation }: TenantRecord): string | undefined {
  if (remediation !== undefined) return `it is being repaired: ${remediation.reason}`;
  return 'reason' in status ? `it is ${status.phase}: ${status.reason}` : undefined;
}

/** The record with the version and, unless it is hibernated, a patch operation; undefined if the patch may not begin (any more). */
export function withFleetPatch(
  tenant: TenantRecord,
  rollout: Wanted & Pick<Rollout, 'fast'>,
  operationId: string,
  gate: VersionGate,
  now: Date,
): TenantRecord | undefined {
  if (standingOf(tenant, rollout, gate, now).is !== 'ready') return undefined;
  const changed = {
    ...withAdjustedSpec(tenant, { version: rollout.version }, 'fleet-patch'),
    generation: tenant.generation + 1,
  };
  // A hibernated tenant has no members to replace, so the new spec counts as applied at once.
  if (isResting(tenant)) return { ...changed, observedGeneration: tenant.observedGeneration + 1 };
  // If a patch of the owner is waiting for its window (`awaitsOwnPatch`), it is started instead and keeps its id.
  const { wanted: _, ...waiting } = deferredOf(tenant, 'patch') ?? { operationId, wanted: undefined };
  return {
    ...dueNow(withoutDeferred(changed, waiting.operationId), now),
    operation: {
      ...waiting,
      kind: 'patch',
      ...(rollout.ignoreWindows && { ignoresWindow: true }),
      ...(rollout.fast && { fast: rollout.fast }),
      before: { version: tenant.spec.version },
      since: now.toISOString(),
    },
  };
}
