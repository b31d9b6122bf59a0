import { type Decision, step } from '../../../../engine/step.ts';
import type { RepairStep } from '../../../../engine/step-sets.ts';
import { isRejected } from '../../../../model/record/consistency.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import type { QuorumView } from '../../../1-cluster/quorum/quorum-view.ts';
import { divergenceOf, versionOf } from '../../../1-cluster/versions/version-rules.ts';
import { isSuspectMember } from './suspect.ts';

/** Marks the wrong backups of a member that a dispute has rejected, before it is replaced and forgotten. */
export function suspectInconsistent(
  tenant: TenantRecord,
  { voters }: QuorumView,
): Decision<RepairStep> | undefined {
  if (tenant.backups === undefined) return undefined;
  const member = voters.find(({ name }) => isRejected(tenant, name) && !isSuspectMember(tenant, name));
  if (member === undefined) return undefined;
  const bug = divergenceOf(versionOf(member) ?? tenant.spec.version);
  const problem = `the data of ${member.name} was found to differ from the copy that is kept${bug ? ` (perhaps ${bug})` : ''}`;
  return step({ kind: 'distrust-backups', member: member.name, problem });
}
