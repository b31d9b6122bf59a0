import { compareVersions } from '../../../../contracts/lib/version-order.ts';
import { memberFields } from '../../../../contracts/spec/member-settings.ts';
import type { Wanted } from '../../../../contracts/spec/spec.ts';
import type { Member } from '../../../model/member.ts';
import { membersIn } from '../../../model/members.ts';
import type { TenantRecord } from '../../../model/tenant.ts';
import { outdatedFields, type TaskDefinitions } from '../../membership/plan/outdated.ts';
import { addDeferred, deferredOf, valuesOf } from '../../operations/deferred.ts';
import { isTooNew, versionOf } from '../../versions/version-rules.ts';

/** Settings with which etcd may refuse to start. More memory or disk cannot do that, and may be what the tenant needs. */
const readByEtcd = memberFields.filter(([, { isCapacity }]) => !isCapacity).map(([name]) => name);

/**
 * Defers an unfinished resize or upgrade whose settings have not run on this data, so that a new cluster starts with
 * settings that have. The operation resumes when the cluster is healthy.
 */
export function withProvenSettings(tenant: TenantRecord, taskDefinitions: TaskDefinitions): TenantRecord {
  const { operation, spec, ...rest } = tenant;
  if (operation === undefined || operation.cancelled !== undefined) return tenant;
  const { before = {}, ...entry } = operation;
  const voters = membersIn(tenant, 'voting');
  const unproven = readByEtcd.filter(
    (field) =>
      field in before &&
      voters.every((voter) => outdatedFields(tenant, voter, taskDefinitions).includes(field)),
  );
  // Until a downgrade has reached every member, the data may be of the higher minor version.
  const newer = voters
    .flatMap((voter) => versionOf(voter) ?? [])
    .find((each) => isTooNew(each, spec.version));
  const proven: Wanted = {
    ...Object.fromEntries(unproven.map((field) => [field, before[field]])),
    ...(newer !== undefined && operation.kind === 'patch' && { version: newer }),
  };
  if (Object.keys(proven).length === 0) return tenant;
  return addDeferred({ ...rest, spec: { ...spec, ...proven } }, { ...entry, wanted: valuesOf(spec, proven) });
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
  if (version === undefined || isPatching || !isTooNew(spec.version, version)) return tenant;
  return { ...tenant, spec: { ...spec, version }, generation: generation + 1 };
}
