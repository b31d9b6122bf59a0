import { isVerdictKey, verdictKeysOf } from '../../features/4-lifecycle/handover/approval.ts';
import { disputeOf } from '../../model/record/consistency.ts';
import type { TenantRecord } from '../../model/record/tenant.ts';

/** The sentences in which a question of release 0.5 or earlier states the verdict about the members' data. */
const sentenceOf = (trusted: readonly string[] | undefined): string =>
  trusted
    ? `The members' data differs, and that of ${trusted.join(', ')} is kept.`
    : "The members' data differs, and nothing shows which copy is right.";

/** Adds the key of the current verdict to an open question that states it only in its text. */
export function withVerdictKey(tenant: TenantRecord): TenantRecord {
  const [dispute, { handover }] = [disputeOf(tenant), tenant];
  const question = handover?.question;
  if (dispute === undefined || question === undefined || question.risks.some(isVerdictKey)) return tenant;
  if (!question.text.includes(sentenceOf(dispute.trusted?.members))) return tenant;
  const risks = [...question.risks, ...verdictKeysOf(tenant)];
  return { ...tenant, handover: { ...handover!, question: { ...question, risks } } };
}
