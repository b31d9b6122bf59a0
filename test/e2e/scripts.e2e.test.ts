/**
 * The scripts of CONTRIBUTING.md that no phase of CI needs. They rewrite files of the repository, so they run in a copy
 * of it, with results that the tests put there.
 */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { allSuites } from './suites.ts';
import { repoDir } from './support/cloud/cloud.ts';
import { scenarios } from './support/recovery-times/scenarios.ts';
import { labelsOf } from './support/recovery-times/wording.ts';
import { gapLabels } from './support/recovery-times/write-gaps.ts';

const copy = mkdtempSync(join(tmpdir(), 'nanny-scripts-'));
beforeAll(() => {
  const sources = readdirSync(repoDir).filter((name) => !/^(\.|node_modules$|dist$|cdk\.out)/.test(name));
  for (const name of sources) cpSync(join(repoDir, name), join(copy, name), { recursive: true });
  symlinkSync(join(repoDir, 'node_modules'), join(copy, 'node_modules'));
});
afterAll(() => rmSync(copy, { recursive: true, force: true }));

/** Rejects with the exit code and the output if the script fails. */
const npmRun = (script: string, env = {}) =>
  promisify(execFile)('npm', ['run', script], {
    cwd: copy,
    env: { ...process.env, AWS_EC2_METADATA_DISABLED: 'true', ...env },
  });
const failure = (words: string) => ({ code: 1, stderr: expect.stringContaining(words) });
const read = (file: string) => readFileSync(join(copy, file), 'utf8');

test('npm run recovery-times writes the times of a measured suite into the page, and keeps the others', async () => {
  await expect(npmRun('recovery-times')).rejects.toMatchObject(failure('No section was measured'));
  const { saveRow } = await import(join(copy, 'test/e2e/support/recovery-times/row.ts'));
  for (const scenario of scenarios.remediate)
    saveRow({
      ...{
        topic: 'remediate',
        scenario,
        settings: '',
        at: '2026-11-22T15:00:00.000Z',
        machine: 'any',
      },
      ...{ detectionMs: 1_230, repairMs: 45_600, longestGapMs: 7_890, writes: 100, failed: 2, lost: 0 },
    });
  await npmRun('recovery-times');
  const page = read('docs/reference/recovery-times.md');
  for (const label of Object.values(labelsOf('remediate')))
    expect(page).toContain(`| ${label} | 1.23 s | 45.6 s | 7.89 s | 0 |`);
  expect(page).toContain(`| ${gapLabels.restore} |`);
});

test('npm run iam:used adds a permission from one suite, and replaces the record only from a full run', async () => {
  await expect(npmRun('iam:used')).rejects.toMatchObject(failure('No suite has passed'));
  const { beginSuite, notePermissions } = await import(join(copy, 'test/e2e/support/cloud/permissions.ts'));
  const { saveResult } = await import(join(copy, 'test/e2e/runner/earlier.ts'));
  const { isUnedited, readUsed, writeUsed } = await import(join(copy, 'test/lib/permissions/record.ts'));
  const before = readUsed();
  const [suite = '', ...others] = allSuites().map(({ name }) => name);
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
  await expect(npmRun('iam:used')).rejects.toMatchObject(failure('No suite has passed'));
  pass(suite, { thorough: true });
  expect((await npmRun('iam:used')).stdout).toContain(`Added: ${added}`);
  expect([readUsed(), isUnedited()]).toEqual([{ ...before, [added]: [suite] }, true]);

  writeFileSync(join(copy, 'test/lib/permissions/used.json'), JSON.stringify({ ...before, [added]: [] }));
  await expect(npmRun('iam:used')).rejects.toMatchObject(failure('does not match its checksum'));
  writeUsed(before);

  for (const name of others) pass(name, { thorough: true });
  await expect(npmRun('iam:used')).rejects.toMatchObject(failure('Granted, but not recorded as used'));
  expect(readUsed()).toEqual(before);

  notePermissions({ rights, denials: [] });
  pass(suite, { thorough: true, pattern: 'one case' });
  expect((await npmRun('iam:used')).stdout).toContain(`have not passed with all of their cases: ${suite}.`);
  expect(readUsed()).toEqual(before);

  pass(suite, { thorough: true });
  await npmRun('iam:used');
  expect(readUsed()).toEqual(Object.fromEntries(Object.keys(before).map((name) => [name, [suite]])));
  expect(isUnedited()).toBe(true);
});

// No emulator comes with the project, so this goes only as far as the first calls of the CDK CLI.
test('npm run emulator points the CDK CLI at the emulator with credentials of its own, and reports a refusal', async () => {
  const keys = new Set<string>();
  const server = createServer(({ headers }, response) => {
    const [, key] = /Credential=([^/]+)/.exec(headers.authorization ?? '') ?? [];
    if (key !== undefined) keys.add(key);
    response.writeHead(403).end('<ErrorResponse><Error><Code>AccessDenied</Code></Error></ErrorResponse>');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const env = {
    AWS_ENDPOINT_URL: endpoint,
    AWS_ACCESS_KEY_ID: 'of-the-user',
    EMULATOR_ACCOUNT: '111122223333',
  };
  await expect(npmRun('emulator', env)).rejects.toMatchObject(
    failure(`cdk bootstrap has failed against the emulator at ${endpoint}`),
  );
  expect([...keys]).toEqual(['111122223333']);
});
