// Adjusts the spec when a cluster is replaced, so that the next cluster starts with settings and an etcd version that are
// known to work with its data. An operation of the kind `patch` changes the version, upwards or downwards.

import { compareVersions } from '../../../../../contracts/lib/version-order.ts';
import { memberFields } from '../../../../../contracts/spec/member-settings.ts';
import type { Wanted } from '../../../../../contracts/spec/spec.ts';
import { membersIn } from '../../../../model/members.ts';
import type { Member } from '../../../../model/record/member.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { addDeferred, deferredOf, valuesOf } from '../../../1-cluster/operations/deferred.ts';
import { isTooNew, versionOf } from '../../../1-cluster/versions/version-rules.ts';
import { outdatedFields, type TaskDefinitions } from '../../../3-maintenance/membership/plan/outdated.ts';

/** Settings with which etcd may refuse to start. More memory or disk cannot do that, and may be what the tenant needs. */
const readByEtcd = memberFields.filter(([, { isCapacity }]) => !isCapacity).map(([name]) => name);

/**
 * Defers an unfinished resize or upgrade whose settings have not run on this data, so that a new cluster starts with
 * settings that have. The operation resumes when the cluster is healthy.
 */
export function withTestedSettings(tenant: TenantRecord, taskDefinitions: TaskDefinitions): TenantRecord {
  const { operation, spec, ...idleTenant } = tenant;
  if (operation === undefined || operation.cancelled !== undefined) return tenant;
  const { before: previousSpec = {}, ...request } = operation;
  const voters = membersIn(tenant, 'voting');
  const hasNotRunYet = (field: (typeof readByEtcd)[number]): boolean =>
    voters.every((voter) => outdatedFields(tenant, voter, taskDefinitions).includes(field));
  const untestedFields = readByEtcd.filter((field) => field in previousSpec && hasNotRunYet(field));
  // Until a downgrade has reached every member, the data may be of the higher minor version.
  const higherVersion = voters
    .flatMap((voter) => versionOf(voter) ?? [])
    .find((running) => isTooNew(running, spec.version));
  const reverted: Wanted = {
    ...Object.fromEntries(untestedFields.map((field) => [field, previousSpec[field]])),
    ...(higherVersion !== undefined && operation.kind === 'patch' && { version: higherVersion }),
  };
  if (Object.keys(reverted).length === 0) return tenant;
  // The spec goes back to the earlier values, and the deferred operation remembers the requested ones.
  const requested = valuesOf(spec, reverted);
  return addDeferred({ ...idleTenant, spec: { ...spec, ...reverted } }, { ...request, wanted: requested });
}

/**
 * A recovery may have raised the version for a backup (`use-version`) before a survivor turned out to be better, or the
 * quorum came back. The spec then follows the members that continue, unless a patch is going to change their version.
 */
export function withVersionOf(tenant: TenantRecord, members: readonly Member[]): TenantRecord {
  const { spec, operation, generation } = tenant;
  const isPatching = operation?.kind === 'patch' || deferredOf(tenant, 'patch') !== undefined;
  const version = members
    .flatMap(({ made }) => made?.version ?? [])
    .sort(compareVersions)
    .at(-1);
  const isSpecAhead = version !== undefined && isTooNew(spec.version, version);
  if (!isSpecAhead || isPatching) return tenant;
  return { ...tenant, spec: { ...spec, version }, generation: generation + 1 };
}
