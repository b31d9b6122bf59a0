import { createPrivateKey, generateKeyPairSync, X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { type CliWorld, createWorldWithTenant } from './world.ts';

let world: CliWorld;
beforeEach(async () => {
  world = await createWorldWithTenant();
});
afterEach(() => world.close());

function pairIn(folder: string) {
  const certificate = readFileSync(join(folder, 'client.pem'), 'utf8');
  const key = readFileSync(join(folder, 'client-key.pem'), 'utf8');
  const matches = new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key));
  return { folder, certificate, key, matches };
}

/** Runs `nanny etcdctl`. @returns the files as etcdctl finds them */
async function used() {
  const seen: ReturnType<typeof pairIn>[] = [];
  const { code, err } = await world.run(['etcdctl', 'acme', '--', 'get', 'a'], {
    async run(_program, _args, env) {
      seen.push(pairIn(dirname(env.ETCDCTL_CERT!)));
      return 0;
    },
  });
  expect(code, err).toBe(0);
  return seen[0]!;
}

test('concurrent commands share one cached certificate and its key', async () => {
  const all = await Promise.all(Array.from({ length: 4 }, used));
  for (const each of all) expect(each).toEqual({ ...all[0], matches: true });
  expect(statSync(all[0]!.folder).mode & 0o777).toBe(0o700);
});

test('concurrent commands with the same --out leave a certificate and its key', async () => {
  const issue = () => world.run(['cert', 'issue', 'acme', '--user', 'app', '--out', 'app']);
  for (const { code, err } of await Promise.all(Array.from({ length: 4 }, issue))) expect(code, err).toBe(0);
  const folder = join(world.dir, 'app');
  expect(pairIn(folder).matches).toBe(true);
  expect(readdirSync(folder).sort()).toEqual(['ca.pem', 'client-key.pem', 'client.pem']);
});

test.each([
  [
    'another',
    generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ type: 'pkcs8', format: 'pem' }),
  ],
  ['an empty', ''],
])('a cached certificate with %s key is replaced', async (_what, key) => {
  writeFileSync(join((await used()).folder, 'client-key.pem'), key);
  expect((await used()).matches).toBe(true);
});

test('a renewal keeps the cached key, which a running command may be about to read', async () => {
  const first = await used();
  world.api.advance(55 * 60_000);
  const second = await used();
  expect(second.certificate).not.toBe(first.certificate);
  expect(second).toMatchObject({ key: first.key, matches: true });
});

test.each<[string, () => unknown]>([
  ['is revoked', () => world.api.send('POST', '/v1/tenants/acme/credentials/withdraw', { user: 'root' })],
  ['has expired', () => world.api.advance(10 * 60_000)],
  [
    'cannot be checked for revocation',
    () => {
      world.hooks.before = (method, url) =>
        method === 'GET' && url.endsWith('/credentials') ? new Response('{}', { status: 403 }) : undefined;
    },
  ],
])('a renewal replaces the cached key if its certificate %s', async (_what, cause) => {
  const first = await used();
  world.api.advance(55 * 60_000);
  await cause();
  expect((await used()).key).not.toBe(first.key);
});
