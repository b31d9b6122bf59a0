/**
 * Restricted users compete for the locks of the recipes. Given the arguments `lock ENDPOINT FOLDER USER PASSWORD`, a
 * library's test program grants a lease of ten minutes, prints `waiting`, takes app/lock, prints `holding TOKEN` and exits.
 */

import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Etcd3 } from 'etcd3';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { type RecipeName, recipes } from '../../cli/programs/recipes.ts';
import { ports, withPort } from '../../contracts/etcd/addresses.ts';
import { libraries, obstacleTo } from './support/client-table/libraries.ts';
import { etcd3Client, etcdctl, issueCredentials } from './support/cloud/clients.ts';
import { type TestCloud, testCloud } from './support/cloud/cloud.ts';
import { isThorough } from './support/cloud/runtime.ts';
import { until } from './support/cloud/until.ts';

/** CI has time for the recipes that need no slow build. */
const names: RecipeName[] = isThorough
  ? ['python', 'python-http', 'java', 'rust']
  : ['python', 'python-http'];
const tenantId = 'locks';
const folder = mkdtempSync(join(tmpdir(), 'nanny-locks-'));
let cloud: TestCloud;
let root: Etcd3;
let url: string;

beforeAll(async () => {
  cloud = await testCloud();
  url = (await cloud.create(tenantId, { members: 1 })).endpoints[0]!;
  for (const [user, ...flags] of [['certificate'], ['password', '--no-common-name']] as const) {
    const options = ['--user', user, '--prefix', 'app/', '--out', join(folder, user), ...flags];
    expect(await cloud.cli('connect', tenantId, ...options)).toMatchObject({ code: 0 });
  }
  root = await etcd3Client(cloud, tenantId);
});
afterAll(async () => {
  root?.close();
  await cloud?.dispose();
  rmSync(folder, { recursive: true, force: true });
});

/** Starts a program, and returns once it has asked for the lock. */
async function contender(name: RecipeName, [program, ...args]: string[], wanted: 'certificate' | 'password') {
  const { usesHttp } = recipes[name];
  const user = usesHttp ? 'password' : wanted;
  const files = join(folder, user);
  const login = user === 'password' ? [user, readFileSync(join(files, 'password'), 'utf8').trim()] : ['', ''];
  const endpoint = usesHttp ? withPort(url, ports.http) : url;
  const child = spawn(program!, [...args, 'lock', endpoint, files, ...login], {
    env: { PATH: process.env.PATH },
  });
  onTestFinished(() => void child.kill('SIGKILL'));
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (text) => {
      output += text;
    });
  const printed = (pattern: RegExp, deadlineMs?: number) =>
    until(`${name} to print ${pattern}`, () => pattern.exec(output) ?? expect.unreachable(output), {
      deadlineMs,
    });
  await printed(/waiting/);
  return {
    child,
    token: async (deadlineMs?: number) => Number((await printed(/holding (\d+)/, deadlineMs))[1]),
  };
}

const release = async () => {
  const [holder] = (await root.get('app/lock').exec()).kvs;
  if (holder) await root.leaseClient.leaseRevoke({ ID: holder.lease });
};

test.for(names)(
  'the lock of the recipe %s has one holder, and a waiter that gives up blocks nobody',
  { timeout: 900_000 },
  async (name, { skip }) => {
    const obstacle = await obstacleTo(libraries[name]);
    if (obstacle !== undefined) skip(obstacle);
    const command = await libraries[name].build();
    onTestFinished(release);
    let token = await (await contender(name, command, 'certificate')).token();
    const quitter = await contender(name, command, 'certificate');
    for (const login of ['password', 'certificate'] as const) {
      const waiter = await contender(name, command, login);
      await sleep(2_000);
      expect(waiter.child.exitCode).toBeNull();
      quitter.child.kill('SIGKILL');
      await until('the first waiter to be gone', () => quitter.child.signalCode !== null);
      await release();
      // Sooner than a recipe tries again without an event of its watch.
      const next = await waiter.token(5_000);
      expect(next).toBeGreaterThan(token);
      token = next;
    }
  },
);

test("Go's concurrency.Mutex, which etcdctl uses, lets a restricted user wait", async () => {
  const ctl = await etcdctl(cloud, tenantId, await issueCredentials(cloud, tenantId, 'certificate'));
  onTestFinished(() => ctl.dispose());
  const holder = ctl.start('lock', 'app/go');
  onTestFinished(() => void holder.kill());
  const hasKeys = (count: number) => async () => (await root.getAll().prefix('app/go/').count()) === count;
  await until('a holder', hasKeys(1));
  const waiter = ctl.run('lock', 'app/go', '/bin/echo', 'holding');
  await until('a waiter', hasKeys(2));
  holder.kill();
  expect(await waiter).toContain('holding');
});

test("the lock of Node's etcd3 works for a restricted user", async () => {
  const client = await etcd3Client(cloud, tenantId, 'certificate');
  onTestFinished(() => client.close());
  const held = await client.lock('app/node').acquire();
  await expect(client.lock('app/node').acquire()).rejects.toThrow(/Failed to acquire/);
  await held.release();
  expect(await client.lock('app/node').do(() => 'holding')).toBe('holding');
});
