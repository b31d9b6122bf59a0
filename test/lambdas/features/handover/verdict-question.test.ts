import { expect, test } from 'vitest';
import { withVerdictKey } from '../../../../lambdas/adapters/earlier-formats/question.ts';
import {
  statesCurrentVerdict,
  verdictKeysOf,
} from '../../../../lambdas/features/4-lifecycle/handover/approval.ts';
import type { TenantRecord } from '../../../../lambdas/model/record/tenant.ts';

const disputed = (...members: string[]) =>
  ({ consistency: { dispute: members.length > 0 ? { trusted: { members } } : {} } }) as TenantRecord;
const question = (text: string, risks: string[]) => ({ id: 'q1', text, risks, isFirst: true });

test('a question is outdated when the verdict changes, whatever its text says', () => {
  const asked = question('Any wording.', ['policy', ...verdictKeysOf(disputed('a'))]);
  const verdicts = [disputed('a'), disputed('b'), disputed()];
  expect(verdicts.map((tenant) => statesCurrentVerdict(asked, tenant))).toEqual([true, false, false]);
});

test('a question from before the dispute is outdated', () => {
  expect(statesCurrentVerdict(question('Quorum is lost.', ['policy']), disputed())).toBe(false);
});

test('a question that an earlier release has stored stays open while its verdict holds', () => {
  const stored = question("Quorum is lost. The members' data differs, and that of a is kept.", ['policy']);
  const isCurrent = (tenant) =>
    statesCurrentVerdict(
      withVerdictKey({ ...tenant, handover: { question: stored } }).handover.question,
      tenant,
    );
  expect([disputed('a'), disputed('b')].map(isCurrent)).toEqual([true, false]);
});
