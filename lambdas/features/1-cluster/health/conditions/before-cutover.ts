import { type ConditionState, isFalse } from '../../../../model/record/condition.ts';
import { isCommitted, pausingAttempt } from '../../../../model/record/migration.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';

/** The condition `Ready` of a tenant whose migration has not been committed. */
export function readyBeforeCutover(tenant: TenantRecord): ConditionState | undefined {
  if (tenant.migration === undefined || isCommitted(tenant)) return undefined;
  const { tenantId } = tenant;
  return pausingAttempt(tenant) === undefined
    ? isFalse('AwaitingCutover', `Clients still use the source. To move them: nanny migrate ${tenantId}`)
    : isFalse(
        'SourceFenced',
        `The source may be fenced, and then accepts no writes. If the cutover has been interrupted, run it again: nanny migrate ${tenantId}`,
      );
}
