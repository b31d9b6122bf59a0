// @module-tag exhaustive

import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';

const entry = fileURLToPath(new URL('../../bin/nanny.mjs', import.meta.url));
const run = promisify(execFile);

/** Makes a Node believe that it is an old one. */
const old =
  "data:text/javascript,Object.defineProperty(process,'versions',{value:{...process.versions,node:'18.20.0'}})";

/** Prints on stderr the names of all packages from which Node has loaded modules. */
const telling = `data:text/javascript,${encodeURIComponent(`
  import { registerHooks } from 'node:module';
  const packages = new Set();
  registerHooks({ load(url, context, next) {
    const [, name] = /.*node_modules\\/((?:@[^/]+\\/)?[^/]+)/.exec(url) ?? [];
    if (name) packages.add(name);
    return next(url, context);
  } });
  process.on('exit', () => console.error([...packages].join(' ')));
`)}`;

test('nanny.mjs runs the CLI under this Node, and loads nothing large that only some commands need', async () => {
  const { stdout, stderr } = await run(process.execPath, ['--import', telling, entry, '--help']);
  expect(stdout).toMatch(/^Usage: nanny/);
  expect(stderr).toContain('commander');
  for (const large of ['@peculiar/x509', '@aws-sdk/', 'chrono-node', 'aws-cdk-lib', 'dynalite'])
    expect(stderr).not.toContain(large);
});

test('nanny.mjs started by an old Node runs the CLI with the project’s own Node, and returns its exit code', async () => {
  const { stdout } = await run(process.execPath, ['--import', old, entry, 'create', '--help']);
  expect(stdout).toMatch(/^Usage: nanny create/);
  const failed = await run(process.execPath, ['--import', old, entry, 'create', '--members', 'x y']).catch(
    (error) => error,
  );
  expect(failed.code).toBe(2);
  expect(failed.stderr).toMatch(/argument 'x y' is invalid/);
});
