import { roleOf, tenantHandlerId } from '../../../model/record/stack-resource.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

/**
 * Whether the caller is the function of a stack, and only other stacks manage the tenant. The function checks that
 * too, but it can be of any release: no guard sees the users' stacks, and a deploy that removes a stack's last tenant does not
 * update the function first.
 */
export function belongsToOtherStack({ stackResources = [] }: TenantRecord, callerArn: string): boolean {
  const role = roleOf(callerArn);
  if (!role?.includes(tenantHandlerId)) return false;
  return stackResources.length > 0 && stackResources.every((resource) => resource.role !== role);
}
