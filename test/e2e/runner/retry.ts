import type { JsonTestResults } from 'vitest/node';
import type { Suite } from '../suites.ts';
import { errorSeparator } from './results.ts';

/** The first line of an error of `until`, of Playwright or of vitest that says only that time ran out. */
const timeout = /^(Error: Waited \d+ ms for: |TimeoutError: |Error: (Test|Hook) timed out in )/;
const takenPort = /\bEADDRINUSE\b/;

/**
 * Whether `--retry` may repeat a failed run. A lost write that a second run does not reproduce is still a lost write,
 * and suites report one in many ways. So this lists the failures that are known to be harmless, and any other failure,
 * including one without a report, is final.
 */
export function mayRepeat(
  { repeatable }: Suite,
  report: Pick<JsonTestResults, 'testResults'> | undefined,
): boolean {
  const files = report?.testResults ?? [];
  const tests = files.flatMap(({ assertionResults }) => assertionResults);
  const ofHooks = files.flatMap(({ message }) => message.split(errorSeparator)).filter(Boolean);
  if (!tests.some(({ status }) => status === 'passed' || status === 'failed'))
    return ofHooks.length > 0 && ofHooks.every((error) => takenPort.test(error));
  const errors = tests.flatMap(({ failureMessages }) => failureMessages ?? []);
  // `until` reports the last failed expectation inside its own message.
  const isTimeout = (error: string) => timeout.test(error) && !error.includes('AssertionError');
  return repeatable === true && ofHooks.length === 0 && errors.length > 0 && errors.every(isTimeout);
}
