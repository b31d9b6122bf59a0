import type { TenantRecord } from '../model/tenant.ts';

/** Whether an operator is asked to accept a risk: the loss that a recovery states, or the record's `question`. */
export const waitsForApproval = (tenant: TenantRecord): boolean =>
  (tenant.question !== undefined && !tenant.question.approved) || recoveryWaits(tenant);

const recoveryWaits = ({ remediation, spec }: TenantRecord): boolean =>
  remediation?.recovery !== undefined &&
  remediation.approved !== true &&
  (spec.recovery === 'approve' ||
    remediation.recovery.mustBeApproved ||
    remediation.recovery.heldInStorm === true);

/** Approves what is asked now, and nothing that is asked later. */
export const withApproval = (tenant: TenantRecord): TenantRecord => ({
  ...tenant,
  ...(recoveryWaits(tenant) && { remediation: { ...tenant.remediation!, approved: true } }),
  ...(tenant.question && { question: { ...tenant.question, approved: true } }),
});
