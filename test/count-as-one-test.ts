import { mkdirSync, writeFileSync } from 'node:fs';

/** Saves the result of a program that is not a vitest run, in the form that .ci/closing-line.mjs adds up. */
export function countAsOneTest(name: string, passed: boolean): void {
  const folder = new URL('../.cache/test-results/', import.meta.url);
  mkdirSync(folder, { recursive: true });
  const counts = { numPassedTests: Number(passed), numFailedTests: Number(!passed) };
  writeFileSync(
    new URL(`${name}.json`, folder),
    JSON.stringify({ ...counts, numPendingTests: 0, numTodoTests: 0 }),
  );
}
