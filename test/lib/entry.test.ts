// @module-tag exhaustive

import { execFile } from 'node:child_process';
import { cp, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { functionBundles } from '../../lib/function-bundles.ts';

const root = path.resolve(import.meta.dirname, '../..');
const bundled = ['api', 'join', 'create', 'delete', 'sweep'];
let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'etcd-nanny-entry-'));
  await cp(functionBundles(root), folder, { recursive: true });
});
afterAll(() => rm(folder, { recursive: true, force: true }));

const node = (args: string[], env: Record<string, string> = {}) =>
  new Promise<{ code: number; stdout: string; stderr: string }>((resolve) => {
    execFile(process.execPath, args, { cwd: folder, env: { ...env, PATH: '' } }, (error, stdout, stderr) =>
      resolve({ code: Number(error?.code ?? 0), stdout, stderr }),
    );
  });

it('reports an invalid setting with one message, not a stack trace', async () => {
  const CDK_CONTEXT_JSON = JSON.stringify({ nodeImageUrl: 'x', cells: 'many' });
  const { code, stderr } = await node([path.join(root, 'bin/app.ts')], {
    CDK_CONTEXT_JSON,
    CDK_OUTDIR: folder,
  });
  expect(code).toBe(1);
  expect(stderr).toMatch(/nodeImageUrl: unknown key/);
  expect(stderr).toMatch(/cells: /);
  expect(stderr).not.toMatch(/^\s+at /m);
});

/** Matches whole statements, because texts in the SDK's code contain `from "` too. */
const imported = /\b(?:import|export)\b[\w\s{},*$]*\bfrom\s*"([^"./][^"]*)"/g;

it.each(bundled)('bundles %s so that it loads anywhere and needs nothing but Node', async (name) => {
  const file = path.join(folder, name, 'index.mjs');
  const imports = [...(await readFile(file, 'utf8')).matchAll(imported)].map((match) => match[1]);
  const { builtinModules } = await import('node:module');
  expect(imports).not.toEqual([]);
  expect(imports.filter((name) => !builtinModules.includes(String(name).replace(/^node:/, '')))).toEqual([]);
  // The handler complains about its missing environment, so it was loaded that far.
  // For an uncaught error, Node would first print a whole line of the bundle, which can overflow the pipe.
  const load = 'import(process.argv[1]).catch((error) => console.error(error.stack))';
  const { stderr } = await node(['--enable-source-maps', '--eval', load, file]);
  expect(stderr).toMatch(/TABLE_NAME/);
  expect(stderr).toMatch(/handler\.ts/);
});
