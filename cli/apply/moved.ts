import type { TenantDocument } from '../../client/api/documents.ts';
import { describeSuccessor, successorOf } from '../../contracts/api/migration/departure.ts';
import { CliError } from '../system/errors.ts';
import type { Verdict } from './dry-run.ts';
import type { PlannedChange } from './plan.ts';

/**
 * A file that still names a moved tenant would change the stopped one, or create an empty one.
 * @returns warnings for those that it leaves unchanged
 * @throws CliError
 */
export function checkMoved(
  steps: readonly PlannedChange[],
  tenants: ReadonlyMap<string, TenantDocument>,
  verdicts: readonly Verdict[],
): string[] {
  const ofDeleted = new Map(verdicts.map(({ tenantId, movedTo }) => [tenantId, movedTo]));
  return steps.flatMap(({ tenantId, action }) => {
    const tenant = tenants.get(tenantId);
    const movedTo = tenant ? successorOf(tenant) : ofDeleted.get(tenantId);
    if (movedTo === undefined) return [];
    const text = `"${tenantId}" ${describeSuccessor(movedTo)}. Name that tenant in the file of its deployment instead.`;
    if (action === 'none') return [text];
    const reuse =
      action === 'create' ? ` To reuse the name for an empty tenant: nanny create ${tenantId}` : '';
    throw new CliError(`Nothing was changed. ${text}${reuse}`, { code: 'moved', movedTo });
  });
}
