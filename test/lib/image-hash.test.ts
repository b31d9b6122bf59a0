import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';

const root = path.resolve(import.meta.dirname, '../..');
const checkout = mkdtempSync(path.join(tmpdir(), 'nanny-hash-'));

/** Prints the hash of the image's asset for each file, with that file edited. The first one is without an edit. */
const program = `
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { App, AssetStaging, Stack } from 'aws-cdk-lib';
import { nodeImage } from './lib/constructs/node-image.ts';
const hash = () => {
  const stack = new Stack(new App({ outdir: 'out', context: { 'aws:cdk:disable-asset-staging': true } }));
  // CDK caches a fingerprint by its options.
  AssetStaging.clearAssetHashCache();
  nodeImage(stack, { uri: undefined, etcdVersions: ['3.6.18'], zstd: false });
  return stack.node.findChild('NodeImage').assetHash;
};
const hashes = { '': hash() };
for (const file of process.argv.slice(2)) {
  const before = readFileSync(file);
  appendFileSync(file, '\\n');
  hashes[file] = hash();
  writeFileSync(file, before);
}
console.log(JSON.stringify(hashes));
`;

const outside = [
  'lambdas/features/3-maintenance/membership/plan/gather.ts',
  'lambdas/features/5-oversight/triage/plan/repair.ts',
  'lambdas/features/5-oversight/monitoring/fleet-alarms.ts',
  'lambdas/model/record/tenant.ts',
  'contracts/api/amounts.ts',
  'lib/fleet-stack.ts',
  'package.json',
  'package-lock.json',
];
const inside = [
  'node-image/src/member/nanny.ts',
  'contracts/wire/join.ts',
  'node-image/Dockerfile',
  'node-image/generated/package-lock.json',
];
let hashes: Record<string, string>;

beforeAll(() => {
  for (const part of [
    'contracts',
    'lambdas',
    'lib',
    'node-image',
    'package.json',
    'package-lock.json',
    '.npmrc',
  ])
    cpSync(path.join(root, part), path.join(checkout, part), { recursive: true });
  symlinkSync(path.join(root, 'node_modules'), path.join(checkout, 'node_modules'));
  writeFileSync(path.join(checkout, 'hash.mjs'), program);
  const output = execFileSync(process.execPath, ['hash.mjs', ...outside, ...inside], { cwd: checkout });
  hashes = JSON.parse(output.toString());
}, 120_000);
afterAll(() => rmSync(checkout, { recursive: true, force: true }));

it.each(outside)('an edit in %s leaves the image of the members as it is', (file) => {
  expect(hashes[file]).toMatch(/^[0-9a-f]{64}$/);
  expect(hashes[file]).toBe(hashes['']);
});

it.each(inside)('an edit in %s makes a new image', (file) => {
  expect(hashes[file]).not.toBe(hashes['']);
});
