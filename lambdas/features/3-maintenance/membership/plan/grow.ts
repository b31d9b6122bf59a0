import { storageLimitGiB } from '../../../../../contracts/spec/spec.ts';
import type { Observation } from '../../../../engine/observe/observation.ts';
import { type Decision, step } from '../../../../engine/step.ts';
import type { TaskStep } from '../../../../engine/step-sets.ts';
import type { Member } from '../../../../model/record/member.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { shortageOf } from '../../../1-cluster/quorum/failing.ts';
import { sizeWithMoreMemory } from '../../../1-cluster/sizing/growth.ts';

/**
 * Gives the tenant twice the disk or more memory if one of these members has run out of disk space or memory. Call it
 * for members whose failure shows that a replacement of the same size would fail too: a majority, or a new member.
 */
export function grow(
  tenant: TenantRecord,
  observation: Observation,
  now: Date,
  members: readonly Member[],
): Decision<TaskStep> | undefined {
  const { storageGiB, size } = tenant.spec;
  for (const member of members) {
    // `made` has the settings that the member was launched with. If they are below the spec, the tenant has grown
    // already, and the same failure must not make it grow again.
    const { name, made = tenant.spec } = member;
    const shortage = shortageOf(member, observation, now);
    if (shortage === 'disk' && made.storageGiB >= storageGiB && storageGiB < storageLimitGiB) {
      const spec = { storageGiB: Math.min(storageLimitGiB, 2 * storageGiB) };
      return step({ kind: 'grow', spec, reason: `the disk of ${name} is full` });
    }
    const next = sizeWithMoreMemory(tenant.spec);
    if (shortage === 'memory' && made.size === size && next !== undefined) {
      return step({ kind: 'grow', spec: { size: next }, reason: `${name} has run out of memory` });
    }
  }
  return undefined;
}
