import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { comparePermissions, problemsOf, type UsedPermissions } from '../permissions/compare.ts';
import { isUnedited, readUsed, writeUsed } from '../permissions/record.ts';
import { permissionsOf } from '../permissions/templates.ts';
import { unusedPermissions } from '../permissions/unused.ts';
import { couldUse, updated } from '../permissions/update.ts';
import { localContext, synthesize } from '../synth.ts';

const used = readUsed();

describe('permissions in the templates, compared with those that end-to-end suites used (npm run iam:used)', () => {
  it('are enough, and each that was never used has its reason in unused.ts', async () => {
    const given = permissionsOf(await synthesize(localContext));
    const comparison = comparePermissions(given, used, unusedPermissions);
    expect(comparison, problemsOf(comparison).join('\n')).toEqual({
      missing: [],
      unexplained: [],
      stale: [],
    });
    // Every role is used, except those whose own statements only AWS uses and those of functions that log only failures.
    const roles = new Set(given.map(({ role }) => role));
    const seen = new Set(Object.keys(used).map((name) => name.split(' ')[0]));
    expect([...roles].filter((role) => !seen.has(role))).toEqual([
      'NannyInputsRole',
      'RolesInfrastructure',
      'FlowLogsRejectedIAMRole',
    ]);
  });
});

describe('the record of used permissions', () => {
  it('is as npm run iam:used wrote it', () => {
    const advice =
      'Do not edit used.json. Restore it, run a suite that uses the new permission, and then "npm run iam:used".';
    expect(isUnedited(), advice).toBe(true);
  });

  it('counts as edited after a permission is added by hand', () => {
    const folder = mkdtempSync(join(tmpdir(), 'nanny-used-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    writeUsed(used, folder);
    expect([readUsed(folder), isUnedited(folder)]).toEqual([used, true]);
    const file = join(folder, 'used.json');
    writeFileSync(file, readFileSync(file, 'utf8').replace('{', '{"R S a:Do *": ["create"],'));
    expect(isUnedited(folder)).toBe(false);
  });
});

describe('the comparison', () => {
  const right = (sid: string, action = 'a:Do') => ({ role: 'R', sid, action, resource: '*' });
  const names = (...sids: string[]): UsedPermissions =>
    Object.fromEntries(sids.map((sid) => [`R ${sid} a:Do *`, ['create']]));

  it('finds missing permissions, unused permissions and unnecessary explanations', () => {
    const given = [right('Used'), right('Unused'), right('Explained')];
    const explained = [
      { sid: 'Explained', reason: '' },
      { sid: 'Gone', reason: '' },
      { sid: 'Used', reason: '' },
    ];
    expect(comparePermissions(given, names('Used', 'Refused'), explained)).toEqual({
      missing: ['R Refused a:Do *'],
      unexplained: ['R Unused a:Do *'],
      stale: [
        'Gone of any role: the templates give no such right',
        'Used of any role: all of it is used, by create',
      ],
    });
  });

  it('distinguishes the permissions of one statement by action and role', () => {
    const given = [right('S'), right('S', 'a:Undo')];
    expect(comparePermissions(given, names('S'), []).unexplained).toEqual(['R S a:Undo *']);
    expect(
      comparePermissions(given, names('S'), [{ sid: 'S', roles: ['Other'], reason: '' }]).unexplained,
    ).toEqual(['R S a:Undo *']);
  });

  it('asks for one suite after an addition, and for the suites that could use it after a removal', () => {
    expect(problemsOf(comparePermissions([right('New')], {}, []))).toEqual([
      expect.stringMatching(/Run one suite .*"npm run iam:used".*\n {2}R New a:Do \*$/),
    ]);
    expect(problemsOf(comparePermissions([], names('Old'), []))).toEqual([
      expect.stringMatching(/names the suites that could use it.*\n {2}R Old a:Do \*$/),
    ]);
  });
});

describe('an update of the record', () => {
  const suites = ['a', 'b', 'c', 'd', 'iam', 'journey'];
  const pass = (suite, permissions = [], isComplete = true) => ({ suite, permissions, isComplete });

  it('adds the permissions of a suite, and keeps those of suites that have not run', () => {
    const after = updated({ A: ['b'], C: ['c'] }, [pass('a', ['A', 'B'], false)], suites);
    expect(Object.entries(after)).toEqual([
      ['A', ['a', 'b']],
      ['B', ['a']],
      ['C', ['c']],
    ]);
  });

  it('removes a permission only when all of its suites have passed without it, with all their cases', () => {
    const record = (...passes) => updated({ A: ['a', 'b'] }, passes, suites);
    expect(record(pass('a'))).toEqual({ A: ['a', 'b'] });
    expect(record(pass('a'), pass('b', [], false))).toEqual({ A: ['a', 'b'] });
    expect(record(pass('a'), pass('b'), pass('c', ['A']))).toEqual({ A: ['c'] });
    expect(record(pass('a'), pass('b'))).toEqual({});
  });

  it('also asks for the broad suites if the record may lack a suite, or names one that is gone', () => {
    expect(couldUse(['a', 'b', 'c'], suites)).toEqual(['a', 'b', 'c', 'iam', 'journey']);
    expect(couldUse(['gone'], suites)).toEqual(['iam', 'journey']);
    expect(updated({ A: ['gone'] }, [pass('iam')], suites)).toEqual({ A: ['gone'] });
  });
});
