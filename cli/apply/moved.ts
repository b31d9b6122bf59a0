import { describeSuccessor } from '../../contracts/api/migration/departure.ts';
import { CliError } from '../system/errors.ts';
import type { Verdict } from './dry-run.ts';

/**
 * A file that still names a moved tenant would change the stopped one, or create an empty one.
 * @returns warnings for those that it leaves unchanged
 * @throws CliError
 */
export function checkMoved(verdicts: readonly Verdict[]): string[] {
  return verdicts.flatMap(({ tenantId, movedTo, plan }) => {
    if (movedTo === undefined) return [];
    const text = `"${tenantId}" ${describeSuccessor(movedTo)}. Name that tenant in the file of its deployment instead.`;
    if (plan?.action === 'none') return [text];
    const reuse =
      plan?.action === 'create' ? ` To reuse the name for an empty tenant: nanny create ${tenantId}` : '';
    throw new CliError(`Nothing was changed. ${text}${reuse}`, { code: 'moved', movedTo });
  });
}
