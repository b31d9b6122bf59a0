import { hasChangeBegun } from '../../../engine/phase.ts';
import { type Decision, step } from '../../../engine/step.ts';
import type { MembershipStep } from '../../../engine/step-sets.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import { waitsUntil } from './deferred.ts';

export const describeWindow = (opens: Date): string =>
  `the maintenance window opens at ${opens.toISOString()}`;

/**
 * Disruptive work begins only in the tenant's maintenance window. Once it has begun, it continues outside the window.
 */
export function waitForWindow(
  tenant: TenantRecord,
  now: Date,
  begun: boolean,
): Decision<MembershipStep> | undefined {
  const opens = begun ? undefined : waitsUntil(tenant, now);
  if (opens === undefined) return undefined;
  return { kind: 'defer', name: 'wait-for-window', reason: describeWindow(opens) };
}

export const beginOperation = (tenant: TenantRecord): Decision<MembershipStep> | undefined =>
  hasChangeBegun(tenant) ? undefined : step({ kind: 'begin-operation' });

/**
 * Ends an operation once the cluster matches the spec. That takes two steps: `publish` records the cluster's health and
 * that the spec is applied (`observedGeneration`), and the next plan closes the operation.
 */
export function endOperation(tenant: TenantRecord, message?: string): Decision<MembershipStep> {
  if (tenant.operation === undefined) return { kind: 'done' };
  if (hasChangeBegun(tenant) || tenant.observedGeneration < tenant.generation) {
    return step({ kind: 'publish' });
  }
  const members = Object.keys(tenant.members).length;
  const { version, size } = tenant.spec;
  return step({
    kind: 'close-operation',
    message:
      message ?? `Done: ${members} ${members === 1 ? 'member' : 'members'} of size ${size}, etcd ${version}.`,
  });
}
