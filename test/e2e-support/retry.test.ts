import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { mayRepeat } from '../e2e/runner/retry.ts';
import { allSuites, suiteSuffix } from '../e2e/suites.ts';

const root = resolve(import.meta.dirname, '../..');
const waitFor = (look: string) => `until('something', ${look}, { deadlineMs: 0, everyMs: 1 })`;
const lostWrite = "expect({ lost: ['key/7'] }).toEqual({ lost: [] })";

/** Suites that fail in different ways, and whether each is repeated: [if it is marked `repeatable`, otherwise]. */
const failing = {
  'lost-write': [`test('t', () => ${lostWrite})`, [false, false]],
  'plain-error': ["test('t', () => { throw new Error('The history fits no order'); })", [false, false]],
  'lost-write-while-waiting': [`test('t', () => ${waitFor(`() => ${lostWrite}`)})`, [false, false]],
  'lost-write-in-setup': [`beforeAll(() => ${lostWrite}); test('t', () => {})`, [false, false]],
  'timeout-then-lost-write': [
    `afterAll(() => ${lostWrite}); test('t', () => ${waitFor('() => false')})`,
    [false, false],
  ],
  'timeout-then-lost-write-in-group': [
    `describe('g', () => { afterAll(() => ${lostWrite}); test('t', () => ${waitFor('() => false')}); })`,
    [false, false],
  ],
  'timeout-and-unhandled-lost-write': [
    `test('t', () => { Promise.resolve().then(() => ${lostWrite}); return ${waitFor('() => false')}; })`,
    [false, false],
  ],
  'setup-of-group': [
    "describe('g', () => { beforeAll(() => { throw new Error('Not started:\\nthe cause'); }); test('t', () => {}); })",
    [false, false],
  ],
  timeout: [`test('t', () => ${waitFor('() => false')})`, [true, false]],
  'lost-write-then-taken-port': [
    `beforeAll(() => ${lostWrite}); afterAll(() => { throw new Error('listen EADDRINUSE'); }); test('t', () => {})`,
    [false, false],
  ],
  'taken-port': [
    "beforeAll(() => { throw new Error('listen EADDRINUSE'); }); test('t', () => {})",
    [true, true],
  ],
} as const;

const folder = mkdtempSync(join(tmpdir(), 'nanny-retry-'));
let results: Parameters<typeof mayRepeat>[1] & object;
beforeAll(() => {
  const imports = `import { until } from ${JSON.stringify(join(root, 'test/e2e/support/cloud/until.ts'))};`;
  for (const [name, [source]] of Object.entries(failing))
    writeFileSync(join(folder, `${name}.test.ts`), `${imports}\n${source}`);
  const options = [
    '--globals',
    '--no-isolate',
    '--maxWorkers=1',
    `--reporter=${join(root, 'test/e2e/runner/json-reporter.ts')}`,
    '--outputFile=report.json',
  ];
  spawnSync(process.execPath, [join(root, 'node_modules/vitest/vitest.mjs'), 'run', ...options], {
    cwd: folder,
  });
  results = JSON.parse(readFileSync(join(folder, 'report.json'), 'utf8'));
}, 120_000);
afterAll(() => rmSync(folder, { recursive: true, force: true }));

test.each(Object.entries(failing))("vitest's report of %s decides about a retry", (name, [, expected]) => {
  const testResults = results.testResults.filter((file) => basename(file.name) === `${name}.test.ts`);
  expect(testResults).toMatchObject([{ status: 'failed' }]);
  const suites = [{ name, repeatable: true } as const, { name }];
  expect(suites.map((suite) => mayRepeat(suite, { testResults }))).toEqual(expected);
});

test('the report has the error of a hook in a group, which fails no test', () => {
  const file = results.testResults.find(({ name }) => name.endsWith('setup-of-group.test.ts'));
  expect(file?.message).toBe('Not started:\nthe cause');
});

test('a run without a report is not repeated', () => {
  expect(mayRepeat({ name: 'console', repeatable: true }, undefined)).toBe(false);
});

test('no repeatable suite uses the load, the ledger or the checkers of histories', () => {
  const reached = (file: string, seen = new Set<string>()): Set<string> => {
    if (seen.has(file) || !file.startsWith(join(root, 'test'))) return seen;
    seen.add(file);
    for (const [, path] of readFileSync(file, 'utf8').matchAll(/from '(\.[^']+)'/g))
      reached(resolve(dirname(file), path!), seen);
    return seen;
  };
  const judgesData = (name: string) =>
    [...reached(join(root, 'test/e2e', `${name}${suiteSuffix}`))].some((file) =>
      /\/support\/(load\/|history\/|scenarios\/ledger)/.test(file),
    );
  expect(judgesData('remediate')).toBe(true);
  expect(allSuites().filter(({ name, repeatable }) => repeatable && judgesData(name))).toEqual([]);
});
