import { globSync, readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';

const sources = join(import.meta.dirname, '../lambdas');
const folder = join(import.meta.dirname, 'lambdas');
const tests = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((file) =>
  file.endsWith('.test.ts'),
);
const outside = tests.filter((file) => !file.startsWith('features/'));
const advice = 'Move these tests to test/lambdas/features/<feature>/';

/** Whether this is a folder of lambdas/ with logic of its own. Most functions only put features together. */
const hasOwnLogic = (name: string): boolean =>
  globSync(`{,functions/}${name}/*`, { cwd: sources }).some(
    (file) => !/\/(controller|env|gate|handler)\.ts$/.test(file),
  );

test('every feature has tests under its name, and test/lambdas/features has no other names', () => {
  const names = tests.filter((file) => !outside.includes(file)).map((file) => file.split('/')[1]);
  expect(new Set(names)).toEqual(
    new Set(globSync('features/*/*', { cwd: sources }).map((path) => basename(path))),
  );
});

test('any other test of the control plane lies under a folder of lambdas/ that has logic of its own', () => {
  expect(['engine', 'scale', 'scale.test.ts'].map(hasOwnLogic)).toEqual([true, false, false]);
  expect(
    outside.filter((file) => !hasOwnLogic(file.split('/')[0])),
    advice,
  ).toEqual([]);
});

test("only the tests of features and of the engine import a feature's plan or routes", () => {
  const importing = tests.filter((file) =>
    /lambdas\/features\/[\w-]+\/[\w-]+\/(plan|routes)[./]/.test(readFileSync(join(folder, file), 'utf8')),
  );
  const misplaced = importing.filter((file) => !/^(features|engine)\//.test(file));
  expect(importing).toContain('features/triage/plan.test.ts');
  expect(misplaced, advice).toEqual([]);
});
