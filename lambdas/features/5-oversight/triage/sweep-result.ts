import type { EventCode } from '../../../../contracts/wire/codes.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import type { Finding } from '../../3-maintenance/repair/finding.ts';

/** The result of one health check of a tenant: its new record, and what has to happen next. */
export interface SweepResult {
  readonly tenant: TenantRecord;
  /** The changes since the last sweep, one timeline entry each. */
  readonly changes: readonly {
    readonly message: string;
    readonly code?: EventCode;
    readonly rule?: string;
  }[];
  /** The tenant's most urgent problem, whether or not a repair begins now. */
  readonly finding: Finding | undefined;
  readonly beginsRepair: boolean;
  /** Nothing is wrong that needs an early check. This and the next two fields go to the scheduler, as its `Findings`. */
  readonly isCalm: boolean;
  /** The time of an additional check, ahead of the regular one. */
  readonly recheckAt: Date | undefined;
  readonly wantsBackup: boolean;
}
