/**
 * `npm run iam:used` records the permissions that the end-to-end suites have used on this machine in
 * test/lib/permissions/used.json, which the fast tests check. The command writes nothing if a call was denied that no
 * test provokes, or if the result disagrees with the templates.
 */
import { isDeepStrictEqual } from 'node:util';
import { permissionName } from '../../local/iam/usage.ts';
import { comparePermissions, problemsOf } from '../lib/permissions/compare.ts';
import { isUnedited, readUsed, writeUsed } from '../lib/permissions/record.ts';
import { permissionsOf } from '../lib/permissions/templates.ts';
import { unusedPermissions } from '../lib/permissions/unused.ts';
import { couldUse, updated } from '../lib/permissions/update.ts';
import { localContext, synthesizeUnchecked } from '../lib/synth.ts';
import { hasPassed, hasPassedInFull } from './runner/earlier.ts';
import { allSuites, suiteSuffix } from './suites.ts';
import { readSuite, recordedSuites } from './support/cloud/permissions.ts';
import { unprovoked } from './support/cloud/provoked-denials.ts';

const before = readUsed();
// Otherwise this command would give an edited record a valid checksum.
if (!isUnedited()) {
  console.error(
    'used.json does not match its checksum. Restore both files from Git, and run this command again.',
  );
  process.exit(1);
}
// The record prefers short suites, because they have to run again before a permission is removed.
const suites = allSuites()
  .sort((a, b) => a.seconds - b.seconds)
  .map(({ name }) => name);
const passed = suites.filter((name) => recordedSuites().includes(name) && hasPassed(name));
const given = permissionsOf(await synthesizeUnchecked(localContext));
// Suites also deploy second sites, earlier releases and users' stacks. The record is about the default deployment.
const relevant = new Set([...given.map(permissionName), ...Object.keys(before)]);
const passes = passed.map((suite) => ({
  suite,
  isComplete: hasPassedInFull(suite),
  permissions: readSuite(suite)
    .rights.map(permissionName)
    .filter((name) => relevant.has(name)),
}));
const used = updated(before, passes, suites);
const comparison = comparePermissions(given, used, unusedPermissions);
const problems = [
  ...passed.flatMap((name) =>
    unprovoked(name, readSuite(name).denials).map(
      ({ principal, action, resource }) =>
        `${name}: ${principal} was denied ${action} on ${resource}, and no test provokes it (test/e2e/support/cloud/provoked-denials.ts).`,
    ),
  ),
  ...problemsOf(comparison),
];

console.log(`Suites that have passed in this checkout: ${passed.join(', ') || 'none'}.`);
const isSettled = (name: string) =>
  passes.some(
    ({ suite, isComplete, permissions }) =>
      suite === name && isComplete && !permissions.some((each) => comparison.missing.includes(each)),
  );
const due = new Set(comparison.missing.flatMap((name) => couldUse(used[name]!, suites)));
const files = [...due].filter((name) => !isSettled(name)).map((name) => `${name}${suiteSuffix}`);
if (files.length > 0) problems.push(`Run these suites first: npm run e2e -- ${files.join(' ')}`);
if (problems.length > 0) {
  console.error(`${problems.join('\n')}\nused.json is unchanged.`);
  process.exit(1);
}
for (const name of Object.keys(used)) if (!(name in before)) console.log(`Added: ${name}`);
for (const name of Object.keys(before)) if (!(name in used)) console.log(`Removed: ${name}`);
if (isDeepStrictEqual(used, before)) console.log('used.json is up to date.');
else {
  writeUsed(used);
  console.log('Written: test/lib/permissions/used.json and used.sha256. Commit both.');
}
