/**
 * `npm run iam:used` records the permissions that the end-to-end suites have used on this machine in
 * test/lib/permissions/used.json, which the fast tests check. Any suite that has passed can add a permission. Only a
 * full run replaces the record, and thereby removes permissions. The command writes nothing if a call was denied that
 * no test provokes, or if the result disagrees with the templates.
 *   -- --without a,b   suites that cannot run on this machine: they contribute no permissions
 */
import { isDeepStrictEqual, parseArgs } from 'node:util';
import { permissionName } from '../../local/iam/usage.ts';
import { addUsed, comparePermissions, problemsOf } from '../lib/permissions/compare.ts';
import { isUnedited, readUsed, writeUsed } from '../lib/permissions/record.ts';
import { permissionsOf } from '../lib/permissions/templates.ts';
import { unusedPermissions } from '../lib/permissions/unused.ts';
import { localContext, synthesizeUnchecked } from '../lib/synth.ts';
import { hasPassed, hasPassedInFull } from './runner/earlier.ts';
import { allSuites } from './suites.ts';
import { readSuite, recordedSuites } from './support/cloud/permissions.ts';
import { unprovoked } from './support/cloud/provoked-denials.ts';

function suitesOfFullRun(): string[] {
  const all = allSuites().map(({ name }) => name);
  try {
    const without = parseArgs({ options: { without: { type: 'string' } } }).values.without?.split(',') ?? [];
    const unknown = without.filter((name) => !all.includes(name));
    if (unknown.length > 0) throw new Error(`There is no suite ${unknown.join(', ')}.`);
    return all.filter((name) => !without.includes(name));
  } catch (error) {
    console.error(`${(error as Error).message}\nUsage: npm run iam:used [-- --without SUITE,SUITE]`);
    process.exit(2);
  }
}

const suites = suitesOfFullRun();
const passed = recordedSuites().filter((name) => suites.includes(name) && hasPassed(name));
if (passed.length === 0) {
  console.error(
    'No suite has passed on this machine since the results were last deleted. Run: npm run e2e -- <suite>',
  );
  process.exit(1);
}
const outstanding = suites.filter((name) => !hasPassedInFull(name));
const before = readUsed();
// Otherwise this command would give an edited record a valid checksum.
if (outstanding.length > 0 && !isUnedited()) {
  console.error(
    'used.json does not match its checksum. Restore both files from Git, and run this command again.',
  );
  process.exit(1);
}
const given = permissionsOf(await synthesizeUnchecked(localContext));
const granted = new Set(given.map(permissionName));
// Suites also deploy second sites, earlier releases and users' stacks. The record is about the default deployment.
const usedBy = (suite: string) => readSuite(suite).rights.filter((each) => granted.has(permissionName(each)));
const used = addUsed(
  outstanding.length === 0 ? {} : before,
  new Map(passed.map((name) => [name, usedBy(name)])),
);
const problems = [
  ...passed.flatMap((name) =>
    unprovoked(name, readSuite(name).denials).map(
      ({ principal, action, resource }) =>
        `${name}: ${principal} was denied ${action} on ${resource}, and no test provokes it (test/e2e/support/cloud/provoked-denials.ts).`,
    ),
  ),
  ...problemsOf(comparePermissions(given, used, unusedPermissions)),
];

console.log(`Suites that have passed: ${passed.join(', ')}.`);
if (outstanding.length > 0) {
  const which = outstanding.length > 5 ? `${outstanding.length} suites` : outstanding.join(', ');
  console.log(
    `Permissions can only be added, because these have not passed with all of their cases: ${which}.`,
  );
}
if (problems.length > 0) {
  console.error(`${problems.join('\n')}\nused.json is unchanged.`);
  process.exit(1);
}
for (const name of Object.keys(used)) if (!(name in before)) console.log(`Added: ${name}`);
for (const name of Object.keys(before)) if (!(name in used)) console.log(`Removed: ${name}`);
if (isDeepStrictEqual(used, before) && isUnedited()) console.log('used.json is up to date.');
else {
  writeUsed(used);
  console.log('Written: test/lib/permissions/used.json and used.sha256. Commit both.');
}
