// A handover (the replacement of a cluster) may need an operator's approval, for example if writes could be lost. It
// then stores a *question*, which states the risks. While it is still examining disks it stores an *offer*, which lets
// the operator skip them. This file reads both, and records an approval. plan/consent.ts decides when to ask.

import { fnv1a } from '../../../../contracts/lib/fnv1a.ts';
import { disputeOf } from '../../../model/record/consistency.ts';
import { type Handover, handoverOf, type Question } from '../../../model/record/handover.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

/** The question that waits for an operator's answer. */
export const questionOf = (tenant: TenantRecord): Question | undefined => handoverOf(tenant)?.question;

export const waitsForApproval = (tenant: TenantRecord): boolean => questionOf(tenant) !== undefined;

export type Offer = NonNullable<Handover['offer']>;

/** The offer to continue without the disks that are being examined. An open question takes its place. */
export function offerOf(tenant: TenantRecord): Offer | undefined {
  const { stage, question, offer } = handoverOf(tenant) ?? {};
  return stage?.name === 'verify' && question === undefined ? offer : undefined;
}

/** The ids of offers begin with `s`, and those of questions with `q`. */
export const offerId = (content: string): string => `s${fnv1a(content).toString(36).padStart(7, '0')}`;
export const isOfferId = (id: string | undefined): boolean => id?.startsWith('s') === true;

const verdictPrefix = 'verdict ';
export const isVerdictKey = (key: string): boolean => key.startsWith(verdictPrefix);

/**
 * If the members' data differs, a question tells the operator whose data is kept, or that this is undecided. It stores
 * that verdict as a key among its risks. The names are hashed, because a key has at most 64 characters.
 */
export function verdictKeysOf(tenant: TenantRecord): string[] {
  const dispute = disputeOf(tenant);
  if (dispute === undefined) return [];
  return [verdictPrefix + (dispute.trusted ? fnv1a(dispute.trusted.members.join()) : 'undecided')];
}

/** False if a dispute has begun or its verdict has changed since the question was asked. It then has to be asked again. */
export const statesCurrentVerdict = (question: Question, tenant: TenantRecord): boolean =>
  verdictKeysOf(tenant).every((key) => question.risks.includes(key));

/** Accepts the risks and the loss that the open question or else the offer states, and nothing else. */
export function withApproval(tenant: TenantRecord): TenantRecord {
  const { question, offer, accepted, ...handover } = handoverOf(tenant)!;
  const { risks: stated, revision } = (question ?? offer)!;
  const risks = [...new Set([...(accepted?.risks ?? []), ...stated.filter((key) => !isVerdictKey(key))])];
  return {
    ...tenant,
    handover: { ...handover, accepted: { risks, ...(revision !== undefined && { revision }) } },
  };
}

const documentOf = ({ id, text, revision }: Offer) => ({ id, text, revision: revision ?? null });

export function approvalDocuments(tenant: TenantRecord) {
  const [question, offer] = [questionOf(tenant), offerOf(tenant)];
  return { question: question ? documentOf(question) : null, ...(offer && { offer: documentOf(offer) }) };
}
