// Gets an operator's approval of the risks of a handover (risks.ts). The record holds up to three sets of terms, each a
// list of risk keys and the revision after which writes may be lost:
//
// - `question`: the terms that an operator is asked to approve. It raises an alarm.
// - `offer`: the terms on which an operator may skip the disks that are being examined. It raises no alarm.
// - `accepted`: the terms that have been approved.

import { disksOf } from '../../../../../contracts/api/amounts.ts';
import { waitLong } from '../../../../engine/decide.ts';
import { step } from '../../../../engine/step.ts';
import { type Accepted, covers } from '../../../../model/record/handover.ts';
import { statesCurrentVerdict } from '../approval.ts';
import type { Assessment } from './candidates.ts';
import { describeDispute, describeLossWith } from './describe-source.ts';
import { type Risk, risksOf } from './risks.ts';
import type { Next, Situation } from './situation.ts';

/**
 * Keeps the question on the record up to date, and waits for its answer. A question stays as it is for as long as it
 * covers the risks, so that its id remains valid for the operator who is about to approve it.
 *
 * @returns undefined if the handover may continue
 */
export function awaitConsent(
  situation: Situation,
  risks: readonly Risk[],
  assessment: Assessment,
): Next | undefined {
  const { tenant, handover } = situation;
  const { question } = handover;
  if (isAccepted(situation, risks, assessment))
    return question === undefined ? undefined : withdrawQuestion();

  const isUpToDate =
    question !== undefined &&
    covers(question, termsFor(risks, assessment)) &&
    statesCurrentVerdict(question, tenant);
  if (!isUpToDate) return step({ kind: 'ask', question: describedTerms(situation, risks, assessment) });

  // The question stays open while the handover works on the risks that may go away.
  const lasting = risks.filter(({ mayGoAway }) => !mayGoAway);
  if (isAccepted(situation, lasting, assessment)) return undefined;
  const command = `nanny approve ${tenant.tenantId} --question ${question.id}`;
  return waitLong('wait-for-approval', `an operator has to approve (${command}): ${question.text}`, 10);
}

const withdrawQuestion = (): Next => step({ kind: 'ask' });

/** Whether an operator has approved these risks, or there are none. */
export const isAccepted = (
  { handover }: Situation,
  risks: readonly Risk[],
  assessment: Assessment,
): boolean => covers(handover.accepted, termsFor(risks, assessment));

/** Keeps the offer on the record up to date, until the disks are overdue and a question takes its place. */
export function offerToSkip(situation: Situation, assessment: Assessment): Next | undefined {
  const { stage, question, offer } = situation.handover;
  if (stage.name !== 'verify' || question !== undefined || assessment.best === undefined) return undefined;
  const risks = risksOf(situation, assessment, { skipsDisks: true });
  if (covers(offer, termsFor(risks, assessment))) return undefined;
  return step({ kind: 'note-offer', offer: describedTerms(situation, risks, assessment) });
}

/** The terms that an approval has to cover. They state no loss while a disk that will be read may hold every write. */
function termsFor(risks: readonly Risk[], { furthest, isComplete, pendingDisks }: Assessment): Accepted {
  const givesUpData = risks.some(({ losesData }) => losesData);
  const staysIncomplete = !isComplete && pendingDisks.length === 0;
  const statesLoss = givesUpData || staysIncomplete;
  return {
    risks: risks.flatMap(({ keys }) => keys),
    ...(furthest && statesLoss && { revision: furthest.revision }),
  };
}

function describedTerms(situation: Situation, risks: readonly Risk[], assessment: Assessment) {
  const terms = termsFor(risks, assessment);
  const sentences = [
    situation.handover.reason,
    describeDispute(situation),
    ...risks.map(({ text }) => text),
    describeOutcome(situation, terms, assessment),
  ];
  return { ...terms, text: sentences.filter(Boolean).join(' ') };
}

function describeOutcome(situation: Situation, terms: Accepted, assessment: Assessment): string {
  // Even a source that is complete now can lose writes, for example if the old cluster may still accept some.
  if (terms.revision !== undefined) return describeLossWith(situation, { ...assessment, isComplete: false });
  return assessment.isComplete ? describeLossWith(situation, assessment) : describePendingDisks(assessment);
}

function describePendingDisks({ pendingDisks }: Assessment): string {
  if (pendingDisks.length === 0) return '';
  const disks = disksOf(pendingDisks.map(({ member }) => member));
  return `The ${disks} ${pendingDisks.length === 1 ? 'is' : 'are'} kept and compared with the other sources. The most up-to-date data is used.`;
}
