/**
 * The scripts of docs/development that read the suites' results. Some rewrite files of the repository, so they run in a
 * copy of it, with results that the tests put there.
 */
import { execFile } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parseDocument } from '../../local/aws/policy-document.ts';
import { Iam } from '../../local/iam/iam.ts';
import { repoDir } from './support/cloud/cloud.ts';
import { publishedRows } from './support/recovery-times/write-gaps.ts';

const copy = mkdtempSync(join(tmpdir(), 'nanny-scripts-'));
beforeAll(() => {
  const sources = readdirSync(repoDir).filter((name) => !/^(\.|node_modules$|dist$|cdk\.out)/.test(name));
  for (const name of sources) cpSync(join(repoDir, name), join(copy, name), { recursive: true });
  symlinkSync(join(repoDir, 'node_modules'), join(copy, 'node_modules'));
});
afterAll(() => rmSync(copy, { recursive: true, force: true }));

/** Rejects with the exit code and the output if the script fails. */
const npmRun = (script: string) =>
  promisify(execFile)('npm', ['run', script], {
    cwd: copy,
    env: { ...process.env, AWS_EC2_METADATA_DISABLED: 'true' },
  });
const failure = (words: string) => ({ code: 1, stderr: expect.stringContaining(words) });
const read = (file: string) => readFileSync(join(copy, file), 'utf8');

test('npm run recovery-times writes the page only when all of its rows are measured', async () => {
  const { saveGaps } = await import(join(copy, 'test/e2e/support/recovery-times/write-gaps.ts'));
  const run = {
    ...{ at: '2026-11-22T15:00:00.000Z', machine: 'any', database: '9 keys', breakdown: [] },
    ...{ longestGapMs: 7_890, lost: 0, repairMs: 45_600, failed: 2, lostLeases: 1, watchDelayMs: 400 },
  };
  saveGaps(Object.fromEntries(publishedRows.filter((row) => row !== 'patch').map((row) => [row, [run]])));
  await expect(npmRun('recovery-times')).rejects.toMatchObject(failure('are not measured: patch\n'));
  saveGaps({ patch: [run] });
  await npmRun('recovery-times');
  expect(read('docs/reference/recovery-times.md')).toContain('| Patch | 7.9 s | – | 1 | 0 | 46 s |');
});

test('npm run iam:used adds a permission from one suite, and removes one after the suites that could use it', async () => {
  const { beginSuite, notePermissions } = await import(join(copy, 'test/e2e/support/cloud/permissions.ts'));
  const { saveResult } = await import(join(copy, 'test/e2e/runner/earlier.ts'));
  const { isUnedited, readUsed, writeUsed } = await import(join(copy, 'test/lib/permissions/record.ts'));
  const before = readUsed();
  const suite = 'kill';
  const pass = (name: string, settings: object, failures: string[] = []) =>
    saveResult(
      { name, attempts: [{ passed: 1, skipped: 0, failures, seconds: 1 }] },
      JSON.stringify(settings),
      'any',
    );
  const rights = Object.keys(before).map((name) => {
    const [role, sid, action, ...resource] = name.split(' ');
    return { role, sid, action, resource: resource.join(' ') };
  });
  beginSuite(suite);
  const ofOtherTemplates = {
    role: 'Reader',
    sid: '-',
    action: 'secretsmanager:GetSecretValue',
    resource: '*',
  };
  notePermissions({ rights: [rights[0], ofOtherTemplates], denials: [] });
  const [added = '', ...known] = Object.keys(before);
  writeUsed(Object.fromEntries(known.map((name) => [name, before[name]])));
  pass(suite, { thorough: true }, ['a test']);
  await expect(npmRun('iam:used')).rejects.toMatchObject(failure('Granted, but not recorded as used'));
  pass(suite, { thorough: false });
  expect((await npmRun('iam:used')).stdout).toContain(`Added: ${added}`);
  expect([readUsed(), isUnedited()]).toEqual([{ ...before, [added]: [suite] }, true]);

  writeFileSync(join(copy, 'test/lib/permissions/used.json'), JSON.stringify({ ...before, [added]: [] }));
  await expect(npmRun('iam:used')).rejects.toMatchObject(failure('does not match its checksum'));

  const gone = 'ApiRole Gone s3:GetObject *';
  writeUsed({ ...before, [gone]: [suite] });
  const asksForTheSuite = failure(`Run these suites first: npm run e2e -- ${suite}.e2e.test.ts`);
  pass(suite, { thorough: true, pattern: 'one case' });
  await expect(npmRun('iam:used')).rejects.toMatchObject(asksForTheSuite);
  pass(suite, { thorough: true });
  notePermissions({ rights, denials: [] });
  expect((await npmRun('iam:used')).stdout).toContain(`Removed: ${gone}`);
  expect([Object.keys(readUsed()), isUnedited()]).toEqual([Object.keys(before), true]);
});

test('npm run iam:replay confirms a sound policy, and catches one that only the local cloud accepts', async () => {
  await expect(npmRun('iam:replay')).rejects.toMatchObject(failure('No suite has recorded'));
  const { beginSuite, noteDecision } = await import(join(copy, 'test/e2e/support/cloud/permissions.ts'));
  beginSuite('iam');
  const bucket = 'arn:aws:s3:::backups';
  const accountId = '111122223333';
  const iam = new Iam({ accountId, region: 'us-east-1', onDecision: noteDecision });
  const Condition = { StringLike: { 's3:prefix': 'acme/*' } };
  const sessionPolicy = parseDocument(
    { Statement: { Effect: 'Allow', Action: 's3:List*', Resource: bucket, Condition } },
    'the session policy',
  );
  const principalArn = `arn:aws:sts::${accountId}:federated-user/acme`;
  const caller = { accessKeyId: 'ASIA', accountId, principalArn, sessionPolicy };
  const decide = (action: string, prefix: string) =>
    iam.decide(caller, { action, resource: bucket, context: { 's3:prefix': prefix } });

  for (const prefix of ['acme/', 'acme/', 'other/']) decide('s3:ListBucket', prefix);
  expect((await npmRun('iam:replay')).stdout).toContain('decisions: 2 (1 denied), differences: 0');

  // This action has no condition key s3:prefix (service authorization reference).
  decide('s3:ListBucketMultipartUploads', 'acme/');
  await expect(npmRun('iam:replay')).rejects.toMatchObject(
    failure('s3:ListBucketMultipartUploads: allow on the local cloud, implicit-deny in the simulator'),
  );
});
