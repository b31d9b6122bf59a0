// Finds the members that have to be replaced because they were launched with other settings than the spec now asks for.
// A member's `made` holds the settings that it was launched with.

import { differingFields, memberSettingsFor } from '../../../../../contracts/spec/member-settings.ts';
import type { Cell } from '../../../../model/cell.ts';
import type { Made, Member } from '../../../../model/record/member.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';

export type TaskDefinitions = Cell['taskDefinitions'];

/** The launch settings that a member of this tenant should have at this version. */
export const madeFor = (
  { spec }: Pick<TenantRecord, 'spec'>,
  taskDefinitions: TaskDefinitions,
  version: string = spec.version,
): Made => ({
  ...memberSettingsFor({ ...spec, version }),
  taskDefinition: taskDefinitions[spec.volume],
});

/** Fields in which a member differs from the spec. On older records without `made`, only the version is compared. */
export function outdatedFields(
  tenant: TenantRecord,
  member: Member,
  taskDefinitions: TaskDefinitions,
): (keyof Made)[] {
  const { made } = member;
  const { spec } = tenant;
  if (made === undefined) {
    const version = 'seen' in member ? member.seen?.version : undefined;
    return version !== undefined && version !== spec.version ? ['version'] : [];
  }
  const fields = differingFields(spec, made);
  return made.taskDefinition === taskDefinitions[spec.volume] ? fields : [...fields, 'taskDefinition'];
}

export const isOutdated = (tenant: TenantRecord, member: Member, definitions: TaskDefinitions): boolean =>
  outdatedFields(tenant, member, definitions).length > 0;
