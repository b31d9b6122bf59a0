import type { TenantDocument } from '../../lambdas/for-clients/types.ts';
import { oneLine } from '../../lambdas/lib/plain-text.ts';

/** Why new members do not start, and what to do. */
export const startFailureLines = ({ startFailure: failure }: TenantDocument): string[] =>
  failure
    ? [`Problem     ${failure.summary}: ${oneLine(failure.message)}`, `What to do  ${failure.advice}`]
    : [];
