import { minorOf } from '../../../../../contracts/etcd/versions.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import type { Decision } from '../../../../engine/step.ts';
import type { PatchStep } from '../../../../engine/step-sets.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { beginOperation, endOperation, waitForWindow } from '../../../1-cluster/operations/plan.ts';
import { type VersionGate, versionChange, versionOf } from '../../../1-cluster/versions/version-rules.ts';
import { backedUp } from '../../../2-records/backup/plan/backed-up.ts';
import type { MembershipContext } from '../../membership/plan/choose.ts';
import {
  converge,
  finishChange,
  isConverged,
  preflight,
  quorumView,
  waitLong,
} from '../../membership/plan/index.ts';
import { revoke } from './revoke.ts';
import { rotateCa } from './rotate-ca.ts';
import { downgradeMinor } from './step-down.ts';

export interface PatchContext extends MembershipContext {
  readonly gate: VersionGate;
}

/**
 * Gives the members another etcd version, image or CA. A patch release or a minor upgrade uses surge replacement, which
 * starts from a healthy cluster and never has fewer members than the spec says. A minor downgrade swaps the binaries in
 * place, because no member can join while etcd's downgrade is enabled.
 */
export function planPatch(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  context: PatchContext,
): Decision<PatchStep> {
  const finishing = finishChange(tenant, observation, now, context);
  if (finishing) return finishing;
  if (tenant.operation?.kind === 'rotate-ca') return rotateCa(tenant, observation, now, context);
  // `withdraw` is the stored name for the revocation of client certificates.
  if (tenant.operation?.kind === 'withdraw') return revoke(tenant, observation, now, context);
  if (isConverged(tenant, observation, now, context)) return endOperation(tenant);
  const view = quorumView(tenant, observation, now);
  const running = view.voters.flatMap((voter) => versionOf(voter) ?? []);
  const change = versionChange(running, tenant.spec.version, context.gate);
  if (change.kind === 'refused') return { kind: 'blocked', reason: change.reason, recheckSeconds: 300 };
  // If the members run different minor versions, the change is under way and has to be finished.
  const begun = new Set(running.map(minorOf)).size > 1;
  const minorStep = change.kind === 'minor-up' || change.kind === 'minor-down';
  // Only etcd's own downgrade leads back from a minor version, so a fresh full snapshot has to exist first.
  const precondition = (): Decision<PatchStep> | undefined =>
    waitForWindow(tenant, now, begun) ??
    (minorStep && !begun ? backedUp(tenant, now, 'the change of minor version') : undefined) ??
    beginOperation(tenant);
  const next =
    change.kind === 'minor-down'
      ? downgradeMinor(tenant, observation, now, context, precondition)
      : (preflight(tenant, observation, now, view) ??
        precondition() ??
        converge(tenant, observation, now, context));
  return next ?? waitLong('wait-for-settling', 'all steps are done; waiting for all members to confirm', 5);
}
