import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { runCli, type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { cloudPort } from './support/cloud/free-port.ts';
import { printTimelines } from './support/cloud/timeline.ts';
import { calm } from './support/recovery-times/times.ts';
import { finishMigration, startMigrate, succeeds } from './support/scenarios/migrating.ts';
import { checkOut } from './support/scenarios/previous-release.ts';
import { type SourceCluster, startSource } from './support/scenarios/source-cluster.ts';

/** Release 0.4 runs its own local cloud, begins migrations and stops. The present code opens that state. */
const cutOver = ['migrate cutover', '--yes', '--no-rehearsal'];
const begun = { finished: cutOver, aborted: cutOver, prepared: ['migrate prepare'] };
const sources: Record<string, SourceCluster> = {};
let checkout: string;
let stateDir: string;
let cloud: TestCloud;

async function releasedCli(args: string[], env = {}): Promise<string> {
  const { code, stdout, stderr } = await runCli(args, stateDir, env, checkout);
  expect(code, stderr).toBe(0);
  return stdout;
}

async function nanny(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await cloud.cli(...args);
  expect(code, stderr).toBe(0);
  return stdout;
}
const etcdctl = (tenantId: string, ...args: string[]) => nanny('etcdctl', tenantId, '--', ...args);

async function newSource(tenantId: string): Promise<SourceCluster> {
  const source = await startSource({ members: 1 });
  sources[tenantId] = source;
  const lease = (await source.ctl('lease', 'grant', '3600')).split(' ')[1];
  await source.ctl('put', 'lock', tenantId, `--lease=${lease}`);
  return source;
}

async function expectMigrated(tenantId: string): Promise<void> {
  expect((await cloud.tenant(tenantId)).migration).toMatchObject({ finishedAt: expect.any(String) });
  expect(await etcdctl(tenantId, 'get', 'lock')).toBe(`lock\n${tenantId}\n`);
  await etcdctl(tenantId, 'put', 'after', 'x');
}

beforeAll(async () => {
  checkout = checkOut('c362e332');
  stateDir = join(checkout, 'state');
  const port = await cloudPort();
  await releasedCli(['local start', '--detach', '--no-demo', '--no-hosts', '--port', String(port)]);
  try {
    await releasedCli(['create', 'acme', '--members=1', '--wait']);
    await releasedCli(['etcdctl', 'acme', '--', 'put', 'hello', 'world']);
    await releasedCli(['hibernate', 'acme', '--yes', '--wait']);
    for (const [tenantId, command] of Object.entries(begun))
      await releasedCli([...command, tenantId, '--members=1'], (await newSource(tenantId)).env);
  } finally {
    await releasedCli(['local stop']);
  }
  cloud = await testCloud({ stateDir, port });
}, 900_000);
afterEach(({ task }) =>
  task.result?.state === 'fail' ? printTimelines(cloud, ['acme', ...Object.keys(sources)]) : undefined,
);
afterAll(async () => {
  await cloud?.dispose();
  for (const source of Object.values(sources)) await source.dispose();
  rmSync(checkout, { recursive: true, force: true });
});

test("a hibernated tenant wakes from the release's backup", async () => {
  await nanny('wake', 'acme', '--wait');
  expect(await etcdctl('acme', 'get', 'hello')).toBe('hello\nworld\n');
});

test('a migration that the release committed can be finished', async () => {
  await calm(cloud, 'finished');
  expect(await sources.finished.takesWrites()).toBe(false);
  await finishMigration(cloud, sources.finished, 'finished');
  await expectMigrated('finished');
});

test('a migration that the release committed can be aborted, and the source accepts writes again', async () => {
  await calm(cloud, 'aborted');
  expect(await sources.aborted.takesWrites()).toBe(false);
  await succeeds(startMigrate(cloud, sources.aborted, 'abort', 'aborted', '--yes'));
  expect(await sources.aborted.takesWrites()).toBe(true);
  expect(await sources.aborted.ctl('get', 'lock')).toBe('lock\naborted');
  expect(await nanny('list')).not.toMatch(/^aborted /m);
});

test('a migration that the release prepared can be cut over and finished', async () => {
  await succeeds(startMigrate(cloud, sources.prepared, 'prepared', '--yes', '--no-rehearsal'));
  await finishMigration(cloud, sources.prepared, 'prepared');
  await expectMigrated('prepared');
});
