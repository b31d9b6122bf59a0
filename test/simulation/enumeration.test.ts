import { afterEach, expect, test, vi } from 'vitest';
import { casesOf, shareOf, variants } from './enumeration.ts';
import { runHistory } from './history.ts';

const candidates = '../../lambdas/features/4-lifecycle/handover/plan/candidates.ts';
const rules = '../../lambdas/safety/check-step.ts';

afterEach(() => {
  for (const path of [candidates, rules]) vi.doUnmock(path);
  vi.resetModules();
});

test('the shares are disjoint, of equal size, and cover all cases', () => {
  const shares = [1, 2, 3].map((part) => shareOf(100, { part, of: 3 }));
  expect(shares.map(({ length }) => length)).toEqual([34, 33, 33]);
  expect(shares.flat().sort((a, b) => a - b)).toEqual(Array.from({ length: 100 }, (_, number) => number));
});

test('an event begins at the boundary that the undisturbed history has', {
  tags: 'exhaustive',
  timeout: 60_000,
}, async () => {
  const [plain, ...disturbed] = await casesOf(variants.find(({ name }) => name === 'restore (ebs)')!);
  const { script } = disturbed.findLast(({ story }) => story.endsWith(': pause and resume'))!;
  const { atStep } = script.wishes.at(-1)!;
  const [before, after] = [await runHistory(plain!.script), await runHistory(script)];
  expect(atStep).toBeGreaterThan(5);
  expect(after.boundaries.slice(0, atStep! + 1)).toEqual(before.boundaries.slice(0, atStep! + 1));
  expect((await after.events()).map(({ message }) => message)).toContainEqual(
    expect.stringMatching(/paused/),
  );
});

test('the enumeration finds a lost write if the source is not verified', {
  tags: 'exhaustive',
  timeout: 240_000,
}, async () => {
  // The plan takes the first source that it has for complete, and the safety rules are not asked.
  vi.doMock(candidates, async (original) => {
    const module =
      await original<typeof import('../../lambdas/features/4-lifecycle/handover/plan/candidates.ts')>();
    const assess: typeof module.assess = (situation) => {
      const found = module.assess(situation);
      return found.best ? { ...found, isComplete: true, unreadMembers: [], pendingDisks: [] } : found;
    };
    return { ...module, assess };
  });
  vi.doMock(rules, async (original) => ({
    ...(await original<object>()),
    checkStep: () => ({ allowed: true }),
  }));
  vi.resetModules();
  const mutated = { ...(await import('./enumeration.ts')), ...(await import('./history.ts')) };
  const variant = variants.find(({ name }) => name === 'recovery while a majority serves unseen (ebs)')!;
  const problemsOf = async (product: typeof mutated): Promise<string[]> => {
    const cases = await product.casesOf(variant);
    const problems: string[] = [];
    for (const { script } of cases.slice(0, 3)) problems.push(...(await product.runHistory(script)).problems);
    return problems;
  };
  expect(await problemsOf({ ...mutated, casesOf, runHistory })).toEqual([]);
  expect(await problemsOf(mutated)).toContainEqual(
    expect.stringMatching(/G2: \d+ acknowledged writes are lost although they exist/),
  );
});
