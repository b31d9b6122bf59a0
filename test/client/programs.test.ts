// @module-tag exhaustive

import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { bundleConstructs, writeTypes } from '../../packaging/construct.ts';
import { type CliWorld, createCliWorld } from '../cli/world.ts';
import { fixture } from '../released/fixture.ts';
import { guideExamples } from './support/guide.ts';

/** Users' programs, with the bundle and the declarations that the package ships, against the API over fakes. */
const root = join(import.meta.dirname, '../..');
let folder: string;
let world: CliWorld;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'nanny-client-'));
  const installed = join(folder, 'node_modules/etcd-nanny');
  mkdirSync(join(installed, 'dist/js'), { recursive: true });
  cpSync(join(root, 'package.json'), join(installed, 'package.json'));
  symlinkSync(join(root, 'node_modules/etcd3'), join(folder, 'node_modules/etcd3'));
  await bundleConstructs(root, join(installed, 'dist/js'), ['client']);
  await writeTypes(root, join(installed, 'dist/js'));
  world = await createCliWorld();
  world.hooks.before = finishAwaitedOperation;
});
afterAll(async () => {
  await world?.close();
  rmSync(folder, { recursive: true, force: true });
});

async function finishAwaitedOperation(_method: string, url: string): Promise<undefined> {
  const [, tenantId = '', operationId = ''] = /^\/v1\/tenants\/(\w+)\/operations\/(\w+)$/.exec(url) ?? [];
  const operation = await world.api.store.getOperation(tenantId, operationId);
  if (operation === undefined || operation.state === 'succeeded') return;
  if (operation.kind === 'create') await world.api.finishCreation(tenantId);
  else await world.api.store.putOperation({ ...operation, state: 'succeeded' });
}

/** NANNY_TEST_NODE names another Node for the programs. `npm run package:matrix` runs the guide's on the oldest one. */
async function run(args: readonly string[], node = process.env.NANNY_TEST_NODE ?? process.execPath) {
  const env = {
    NANNY_URL: world.url,
    AWS_REGION: 'us-east-1',
    AWS_ACCESS_KEY_ID: 'AKIATEST',
    AWS_SECRET_ACCESS_KEY: 'secret',
    AWS_EC2_METADATA_DISABLED: 'true',
  };
  const { stdout } = await promisify(execFile)(node, args, { cwd: folder, env }).catch((error) => {
    throw new Error(`${error.message}\n${error.stdout}`);
  });
  return stdout;
}

function compile(...args: readonly string[]): Promise<string> {
  const flags = '--ignoreConfig --module nodenext --target es2022 --types node --typeRoots'.split(' ');
  const tsc = join(root, 'node_modules/typescript/bin/tsc');
  return run([tsc, ...args, ...flags, join(root, 'node_modules/@types')], process.execPath);
}

/** Every call accepts its former input, and returns at least its former fields. An enumeration may gain values. */
const everyCallIsCompatible = `
import type { Calls, Schemas } from 'etcd-nanny/client';
import type * as released from './released-calls.mjs';
type Released = released.Calls;
type Widened<T> = T extends string ? string : T extends object ? { [K in keyof T]: Widened<T[K]> } : T;
type Keeps<Name extends keyof Released> = [Released[Name]['input'], Calls[Name]['output']] extends
  [Calls[Name]['input'], Widened<Released[Name]['output']>] ? never : Name;
declare const broken: { [Name in keyof Released]: Keeps<Name> }[keyof Released] | Exclude<keyof released.Schemas, keyof Schemas>;
export const none: never = broken;
`;

test('a program written against release 0.8 compiles and works', async () => {
  cpSync(join(root, 'test/released/client-program.mts'), join(folder, 'released.mts'));
  writeFileSync(join(folder, 'released-calls.mts'), fixture('interface-0.8').calls);
  writeFileSync(join(folder, 'compatible.mts'), everyCallIsCompatible);
  await compile('--strict', 'released.mts', 'compatible.mts');
  expect(await run(['released.mjs'])).toBe('The program has worked.\n');
});

const typedUses = `
import { NannyClient } from 'etcd-nanny/client';
declare const nanny: NannyClient;
const tenantId = 'acme';
await nanny.call('putTenant', { tenantId, body: { spec: { storageGiB: '20 GB', autoCompaction: '1h', autoscale: 'small..large' } } });
await nanny.call('patchTenant', { tenantId, body: { spec: { maintenanceWindow: 'sat 03:00 2h', backup: { intervalMinutes: '1h' } } } });
await nanny.call('issueCredentials', { tenantId, body: { user: 'app', ttlSeconds: '7d' } });
await nanny.call('patchFleet', { body: { version: 'latest', bakeMinutes: '2h', ignoreWindows: true } });
export const text: string = await nanny.call('getConnection', { tenantId, query: { format: 'env' } });
for await (const backup of nanny.list('listBackups', { tenantId })) backup.backupId.length;
// @ts-expect-error The guard belongs into the query.
await nanny.call('deleteTenant', { tenantId, ifId: 'x' });
// @ts-expect-error It is no list.
nanny.list('getTenant', { tenantId });
`;

test('the types accept values as people write them, and the examples of the guide', async () => {
  writeFileSync(join(folder, 'uses.mts'), typedUses);
  for (const { file, program } of guideExamples()) writeFileSync(join(folder, file), program);
  expect(await compile('--noEmit', '--strict', '--skipLibCheck', 'uses.mts')).toBe('');
  const asJavaScript = ['--noEmit', '--allowJs', '--checkJs', '--strict', 'false', '--skipLibCheck'];
  expect(await compile(...asJavaScript, ...guideExamples().map(({ file }) => file))).toBe('');
});

test('the examples of the guide work, and keep the private key with the caller', async () => {
  world.requests.length = 0;
  for (const { file, program, prints } of guideExamples().filter(({ needsEtcd }) => !needsEtcd)) {
    writeFileSync(join(folder, file), program);
    expect(await run([file]), file).toMatch(prints);
  }
  const { body } = world.requests.find(({ url }) => url.endsWith('/credentials'))!;
  expect(JSON.parse(body).csr).toContain('CERTIFICATE REQUEST');
  expect(readFileSync(join(folder, 'client-key.pem'), 'utf8')).toContain('BEGIN PRIVATE KEY');
});
