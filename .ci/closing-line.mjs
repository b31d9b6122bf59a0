// Sums up the test results of this CI run and prints the closing line. Exits with 1 if no test ran.
import { readdirSync, readFileSync } from 'node:fs';

const folder = new URL('../.cache/test-results/', import.meta.url);

/** The quick and the exhaustive tests each report the other's tests as skipped. */
function leftToOtherCommand(file, { testResults }) {
  if (file !== 'quick.json' && !file.startsWith('exhaustive')) return 0;
  const tests = testResults.flatMap(({ assertionResults }) => assertionResults);
  return tests.filter(({ tags }) => tags.includes('exhaustive') === (file === 'quick.json')).length;
}

let passed = 0;
let failed = 0;
let skipped = 0;
// Skip the subfolder that records the IAM permissions used by the e2e suites.
for (const file of readdirSync(folder).filter((name) => name.endsWith('.json'))) {
  const result = JSON.parse(readFileSync(new URL(file, folder), 'utf8'));
  passed += result.numPassedTests;
  failed += result.numFailedTests;
  skipped += result.numPendingTests + result.numTodoTests - leftToOtherCommand(file, result);
}
console.log(`${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`);
process.exit(passed > 0 && failed === 0 ? 0 : 1);
