import type { TenantDocument } from '../../client/api/documents.ts';
import { oneLine } from '../../contracts/api/plain-text.ts';

/** Why new members do not start, and what to do. */
export const startFailureLines = ({ startFailure: failure }: TenantDocument): string[] =>
  failure
    ? [`Problem     ${failure.summary}: ${oneLine(failure.message)}`, `What to do  ${failure.advice}`]
    : [];
