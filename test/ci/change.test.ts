import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Checkout } from './change.ts';

const folder = mkdtempSync(join(tmpdir(), 'nanny-change-'));
const origin = join(folder, 'origin');
afterAll(() => rmSync(folder, { recursive: true }));

function git(cwd, args, hour = 0) {
  const date = new Date(Date.UTC(2027, 0, 1, hour)).toISOString();
  const env = { PATH: process.env.PATH, GIT_AUTHOR_DATE: date, GIT_COMMITTER_DATE: date };
  const author = ['-c', 'user.name=Test', '-c', 'user.email=test@example.com'];
  return execFileSync('git', [...author, ...args], { cwd, env, encoding: 'utf8', stdio: 'pipe' }).trim();
}

function commit(cwd, file, hour) {
  writeFileSync(join(cwd, file), `one\n${file}\n`);
  git(cwd, ['add', '-A']);
  git(cwd, ['commit', '-m', file], hour);
  return git(cwd, ['rev-parse', 'HEAD']);
}

function clone(...options) {
  const copy = mkdtempSync(join(folder, 'clone-'));
  git(folder, ['clone', ...options, `file://${origin}`, copy]);
  return copy;
}

function changed(copy, known = {}) {
  const checkout = new Checkout(copy);
  return Object.fromEntries(checkout.changeSince(checkout.baseOf(known).commit));
}

const commits = {};
beforeAll(() => {
  git(folder, ['init', '--initial-branch=main', origin]);
  for (const [file, hour] of Object.entries({ a: 0, b: 1, c: 20, d: 22 }))
    commits[file] = commit(origin, file, hour);
});

test('a fresh clone of main takes the commits of its last hours as the change', () => {
  expect(changed(clone())).toEqual({ c: 2, d: 2 });
});

test('a shallow clone takes every file', () => {
  expect(changed(clone('--depth=1'))).toEqual({ a: 2, b: 2, c: 2, d: 2 });
});

test('the last commit that passed here is the base, unless it is not part of the history', () => {
  expect(changed(clone(), { passed: commits.a })).toEqual({ b: 2, c: 2, d: 2 });
  expect(changed(clone(), { passed: 'f'.repeat(40) })).toEqual({ c: 2, d: 2 });
});

test('a branch is compared with main, or with the given base', () => {
  const copy = clone();
  commit(copy, 'e', 23);
  expect(changed(copy, { passed: commits.a })).toEqual({ e: 2 });
  expect(changed(copy, { given: commits.c })).toEqual({ d: 2, e: 2 });
});

test('moved, deleted, uncommitted and untracked files are part of the change', () => {
  const copy = clone();
  git(copy, ['mv', 'a', 'new name']);
  rmSync(join(copy, 'b'));
  writeFileSync(join(copy, 'c'), 'one\nc\nmore\n');
  writeFileSync(join(copy, 'ü'), '');
  expect(changed(copy, { given: 'HEAD' })).toEqual({ 'new name': 1, b: 2, c: 1, ü: 1 });
});
