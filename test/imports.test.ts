import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join, relative } from 'node:path';
import { expect, test } from 'vitest';

const root = new URL('..', import.meta.url).pathname;
const folders = [
  'bin',
  'cli',
  'client',
  'packaging',
  'lib',
  'contracts',
  'lambdas',
  'node-image',
  'local',
  'console',
  'bench',
  'test',
  'examples',
];

function sources(folder: string): string[] {
  const path = join(root, folder);
  if (!statSync(path, { throwIfNoEntry: false })?.isDirectory()) return [];
  return readdirSync(path, { recursive: true, encoding: 'utf8' })
    .filter((file) => /\.tsx?$/.test(file) && !file.includes('node_modules'))
    .map((file) => join(folder, file));
}

const files = folders.flatMap(sources);
const imported = (file: string) =>
  [...readFileSync(join(root, file), 'utf8').matchAll(/^\s*(?:import|export)\b[^;]*?from\s+'([^']+)'/gm)].map(
    (match) => (match[1]!.startsWith('.') ? relative(root, join(root, file, '..', match[1]!)) : match[1]!),
  );

/** The imports of these files that `forbidden` matches. */
const importsOf = (sources: Iterable<string>, forbidden: (target: string) => boolean) =>
  [...sources].flatMap((file) =>
    imported(file)
      .filter(forbidden)
      .map((target) => `${file} imports ${target}`),
  );
const below = (folder: string) => files.filter((file) => file.startsWith(`${folder}/`));

test('the engine, the features without their routes, and the contracts that they reach import only each other and zod', () => {
  const inner = /^lambdas\/(engine|features|model|reconciler|safety)\//;
  const isInner = (file: string) => inner.test(file) && !/\/routes(\/|\.ts$)/.test(file);
  const pure = new Set(files.filter(isInner));
  for (const file of pure)
    for (const target of imported(file)) if (/^contracts\/.*\.ts$/.test(target)) pure.add(target);
  expect(pure).toContain('contracts/spec/spec.ts');
  expect(importsOf(pure, (target) => !isInner(target) && !/^(zod$|contracts\/)/.test(target))).toEqual([]);
});

test.each([
  ['node-image', ['node-image', 'contracts']],
  ['lambdas', ['lambdas', 'client', 'contracts']],
  ['contracts', ['contracts']],
  ['console', ['console', 'client', 'contracts']],
  ['client', ['client', 'contracts']],
])('%s/ imports only from %j and from packages', (folder, allowed) => {
  expect(below(folder).length).toBeGreaterThan(5);
  const others = folders.filter((other) => !allowed.includes(other));
  expect(importsOf(below(folder), (target) => others.includes(target.split('/')[0]!))).toEqual([]);
});

test('the sources of the member image do not import contracts/api/, which the image lacks', () => {
  const isApi = (file: string) => file.startsWith('contracts/api/');
  const inImage = [...below('node-image'), ...below('contracts')].filter((file) => !isApi(file));
  expect(importsOf(inImage, isApi)).toEqual([]);
});

test('in lambdas/, only the function of EtcdTenant and its adapter import client/', () => {
  const allowed = /^lambdas\/(functions\/tenant-resource\/|adapters\/tenant-api-client\.ts$)/;
  const others = below('lambdas').filter((file) => !allowed.test(file));
  expect(importsOf(others, (target) => target.startsWith('client/'))).toEqual([]);
});

test('@aws-sdk is imported only by adapters, the local cloud, the node image and its tools', () => {
  const allowed = /^(lambdas\/adapters|local|node-image|cli|client|test|bench)\//;
  const bad = files
    .filter((file) => !allowed.test(file))
    .filter((file) => imported(file).some((target) => target.startsWith('@aws-sdk/')));
  expect(bad).toEqual([]);
});

test('nothing outside local/ asks whether it runs on the local cloud', () => {
  const bad = files
    .filter((file) => /^(contracts|lambdas|lib|node-image)\//.test(file))
    .filter((file) => /if\s*\(\s*!?(is)?local\b/i.test(readFileSync(join(root, file), 'utf8')));
  expect(bad).toEqual([]);
});

test('nothing below an entry point reads process.env', () => {
  const entry =
    /(^bin\/(app|installed-app|nanny)\.ts$|^packaging\/installed\.ts$|\/(handler|main|run)\.ts$|^test\/|^bench\/)/;
  const bad = files
    .filter((file) => !entry.test(file))
    .filter((file) => /process\.env\b/.test(readFileSync(join(root, file), 'utf8')));
  expect(bad).toEqual([]);
});

test('no source file has more than 500 lines', () => {
  const bad = files
    .filter((file) => !file.includes('/generated/'))
    .filter((file) => readFileSync(join(root, file), 'utf8').split('\n').length > 501);
  expect(bad).toEqual([]);
});
